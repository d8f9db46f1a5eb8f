package org.mfsha.moosefs.undelete;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.mfsha.moosefs.undelete.UndeleteFixture.request;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.mfsha.moosefs.wire.RootSession;

/** Removes trees through a real mount, and compares them after the undeletion as the mount shows them. */
@Tag("moosefs")
class UndeleteIT {
    private static final String LIST = "find * -printf '%p %y %U %m\\n' | sort";

    private UndeleteFixture site;

    @BeforeEach
    void start(@TempDir Path home) throws Exception {
        site = new UndeleteFixture(home);
    }

    @AfterEach
    void stop() throws IOException {
        site.close();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void randomTreeReturnsAsItWasAndStandbyCanReplayThat(int seed) throws Exception {
        site.shell("create_tree parent " + seed + " 0 holes; create_tree parent/top " + seed + " 150 holes");
        List<String> original = site.lines("describe parent/top");
        site.shell("rm -rf parent/top");

        assertThat(site.undelete("parent/top")).isEmpty();

        assertThat(site.lines("describe parent/top")).hasSize(151).containsExactlyElementsOf(original);
        assertThat(site.undelete("parent/top")).hasSize(151).allMatch(line -> line.startsWith("PRESENT"));
        site.master.kill();
        site.master.start();
        assertThat(site.lines("describe parent/top")).containsExactlyElementsOf(original);
    }

    @Test
    void interruptedRunsAdmitNoNewUserAndTheLastOneCompletesTheTree() throws Exception {
        site.shell("create_tree above 5 0 holes; create_tree above/top 5 14 holes; ln -s x above/top/link");
        List<String> original = site.lines("describe above/top");
        Map<String, String> permissions = permissions(site.lines("describe above"));
        site.shell("rm -rf above");

        int cuts = 0;
        for (int requests = 2; isInterruptedAfter(requests); requests += 3) {
            cuts++;
            permissions(site.lines("describe above"))
                    .forEach((path, now) -> assertThat(now)
                            .as(path)
                            .satisfiesAnyOf(
                                    it -> assertThat(it).isEqualTo(permissions.get(path)),
                                    it -> assertThat(it).matches("0:[0-9]+ ([0-9]*1000|120...) .*")));
        }

        assertThat(cuts).isGreaterThan(8);
        assertThat(site.lines("describe above/top")).containsExactlyElementsOf(original);
        assertThat(permissions(site.lines("describe above"))).isEqualTo(permissions);
    }

    private boolean isInterruptedAfter(int requests) throws Exception {
        Undelete plan = site.plan("above/top");
        try (var relay = new CuttingRelay(site.master.clients(), requests);
                RootSession session = site.session(relay.address())) {
            plan.execute(session, UndeleteFixture.SILENT);
            return false;
        } catch (IOException _) {
            return true;
        }
    }

    private static Map<String, String> permissions(List<String> description) {
        return description.stream()
                .map(line -> line.split("\t", -1))
                .collect(Collectors.toMap(columns -> columns[0], columns -> columns[1]));
    }

    @Test
    void directoryThatIsReplacedAfterThePlanDoesNotRedirectTheFiles() throws Exception {
        site.shell("mkdir -p top/private public; chmod 700 top/private; truncate -s 5 top/private/secret; rm top/*/*");
        Undelete plan = site.plan("top");
        site.shell("mv top/private top/renamed; ln -s ../public top/private");

        site.execute(plan);

        assertThat(site.lines("find * -type f")).containsExactly("top/renamed/secret");
    }

    @Test
    void symbolicLinkInPlaceOfTheTreeIsNeitherFollowedNorReplaced() throws Exception {
        site.shell("mkdir top public; truncate -s 5 top/secret; rm -r top");
        Undelete early = site.plan("top");
        site.shell("ln -s public top");

        assertThat(site.execute(early))
                .containsExactly("REFUSED /top: the name is in use", "REFUSED /top/secret: the name is in use");
        assertThat(site.undelete("top")).containsExactly("NAME_IN_USE /top", "NAME_IN_USE /top/secret");
        assertThatThrownBy(() -> site.plan(request("top", "top/inside", Optional.empty())))
                .hasMessageContaining("symbolic links are not followed");
        assertThat(site.lines(LIST)).containsExactly("public d 0 755", "top l 0 777");
    }

    @Test
    void recreatedDirectoryReceivesTheEntriesOnlyIfItAdmitsNoNewUser() throws Exception {
        site.shell("mkdir -m 750 top; truncate -s 5 top/old top/taken; rm -r top; mkdir top; truncate -s 9 top/taken");

        assertThat(site.undelete("top")).hasSize(3).allMatch(line -> line.startsWith("MORE_ACCESSIBLE"));
        site.shell("chmod 700 top");
        assertThat(site.undelete("top")).containsExactlyInAnyOrder("PRESENT /top", "NAME_IN_USE /top/taken");

        assertThat(site.lines("stat -c '%n %s' top/*; stat -c %a top"))
                .containsExactly("top/old 5", "top/taken 9", "700");
    }

    @Test
    void otherDestinationMustKeepOutWhomTheOldParentsKeptOut() throws Exception {
        site.shell("mkdir -m 700 home safe; mkdir home/top public; truncate -s 5 home/top/secret; rm -r home/top");

        assertThatThrownBy(() -> site.plan(request("home/top", "public/copy", Optional.empty())))
                .hasMessageContaining("/home/ kept users out who can enter /public/ today");
        assertThat(site.execute(site.plan(request("home/top", "safe/copy", Optional.empty()))))
                .isEmpty();

        assertThat(site.lines("find * -type f")).containsExactly("safe/copy/secret");
    }

    @Test
    void namesWhatCannotComeBackAndLinksFilesThatSurviveElsewhere() throws Exception {
        site.shell("""
                mkdir top; cd top # A mount would keep a deleted file if it had opened it recently.
                python3 -c 'import os, sys; [(os.mknod(f), os.truncate(f, 5)) for f in sys.argv[1:]]' \\
                    purged untrashed linked kept
                ln purged second; ln linked ../outside
                mfssettrashtime 0 untrashed; inode=$(stat -c %i purged); cd ..; rm -r top
                meta=$(mktemp -d); mfsmount -m -H HOST $meta; trap 'umount $meta; rmdir $meta' EXIT
                rm $meta/trash/$(printf '%03X/%08X' $inode $inode)*
                """.replace("HOST", site.master.clients().getHostString()));

        assertThat(site.undelete("top"))
                .containsExactlyInAnyOrder("PURGED /top/purged", "PURGED /top/second", "NO_TRASH /top/untrashed");

        assertThat(site.lines("test outside -ef top/linked; ls top")).containsExactly("kept", "linked");
    }

    @Test
    void survivingFileGetsItsNameBackOnlyIfItAdmitsNoNewUser() throws Exception {
        site.shell("""
                mkdir top; mkdir -m 700 private; truncate -s 5 top/file; chmod 640 top/file
                ln top/file private/file; rm -r top; chmod 666 private/file
                """);

        assertThat(site.undelete("top")).containsExactly("MORE_ACCESSIBLE /top/file");
        assertThat(site.lines("stat -c %h private/file; chmod 600 private/file"))
                .containsExactly("1");
        assertThat(site.undelete("top")).containsExactly("PRESENT /top");

        assertThat(site.lines("test private/file -ef top/file; stat -c %a top/file"))
                .containsExactly("600");
    }

    @Test
    void fileWithoutTrashTimeReturnsWhileItIsStillOpen() throws Exception {
        site.shell("truncate -s 5 open; chown 7 open; mfssettrashtime 0 open");
        try (var _ = Files.newInputStream(site.master.mount().resolve("open"))) {
            site.shell("rm open");

            assertThat(site.undelete("open")).isEmpty();
        }

        assertThat(site.lines("stat -c '%s %u %a' open")).containsExactly("5 7 644");
    }

    @Test
    void changesDuringTheRemovalAreKept() throws Exception {
        site.shell("""
                mkdir top top/d; truncate -s 1 top/{1..30} top/saved top/away outside
                python3 - <<'END'
                import os
                for n in range(1, 31): os.remove(f"top/{n}")
                os.chmod("top/d", 0o700); os.setxattr("top/d", "user.a", b"b")
                os.close(os.open("top/d/new", os.O_CREAT, 0o640)); os.truncate("top/d/new", 7)
                os.rename("top/d/new", "top/saved"); os.rename("top/d", "top/e")
                os.symlink("target", "top/e/link"); os.link("top/saved", "top/e/hard")
                os.rename("top/away", "away"); os.rename("outside", "top/late")
                for name in "saved", "late", "e/link", "e/hard": os.remove("top/" + name)
                os.rmdir("top/e"); os.rmdir("top")
                END
                """);

        assertThat(site.undelete("top")).containsExactlyInAnyOrder("MOVED /top/away", "ARRIVED_LATE /top/late");

        assertThat(site.lines("""
                        cd top; ls | wc -l; stat -c '%n %a %h' e saved; stat -c %s saved; readlink e/link
                        python3 -c 'import os; print(os.getxattr("e", "user.a"))'
                        """)).containsExactly("32", "e 700 2", "saved 640 2", "7", "target", "b'b'");
    }

    @Test
    void versionSelectsEverythingThatWasRemovedOrReplacedSince() throws Exception {
        site.shell("mkdir -p top/d; truncate -s 1 top/{first,replaced,d/moved,d/gone}");
        long version = site.version();
        site.shell("""
                cd top; rm first; truncate -s 2 new later; mv new replaced; rm later; mv d/* ..; rm ../gone
                """);

        assertThat(site.execute(site.plan(request("top", "copy", Optional.of(version)))))
                .containsExactly("MOVED /copy/d/moved");

        assertThat(site.lines("find copy -type f -printf '%p %s\\n'"))
                .containsExactlyInAnyOrder("copy/first 1", "copy/replaced 1", "copy/d/gone 1");
        assertThatThrownBy(() -> site.plan(request("top/none", "x", Optional.of(version))))
                .hasMessage("/top/none did not exist at that time");
        assertThatThrownBy(() -> site.plan(request("top", "x", Optional.of(site.version()))))
                .hasMessageContaining("nothing that was at /top");
    }

    @Test
    void singleFileReturnsWithItsRemovedParentsOnly() throws Exception {
        site.shell("mkdir -p a/b a/c; truncate -s 1 a/b/{f,g}; chown 7 a/b; chmod 710 a; rm -r a");

        assertThat(site.undelete("a/b/f")).isEmpty();

        assertThat(site.lines(LIST)).containsExactly("a d 0 710", "a/b d 7 755", "a/b/f f 0 644");
    }

    @Test
    void refusedEntriesReturnWhenTheCommandIsRepeated() throws Exception {
        site.shell("mkdir -p q/top/d; touch q/top/d/f; rm -r q/top; mfssetquota -I 1 q");

        assertThat(site.undelete("q/top")).contains("REFUSED /q/top/d/f: quota exceeded");
        site.shell("mfsdelquota -A q");

        assertThat(site.undelete("q/top")).noneMatch(line -> line.startsWith("REFUSED"));
        assertThat(site.lines(LIST))
                .containsExactly("q d 0 755", "q/top d 0 755", "q/top/d d 0 755", "q/top/d/f f 0 644");
    }

    @Test
    void deletedStorageClassIsReportedAndDoesNotKeepTheDirectoryClosed() throws Exception {
        site.shell("create_tree x 1 0 holes; rm -r x; mkdir top; mfssetsclass other top; rmdir top");
        site.shell("mfsscadmin delete other");

        assertThat(site.undelete("top"))
                .singleElement()
                .asString()
                .startsWith("INCOMPLETE /top: cannot set its storage");

        assertThat(site.lines(LIST)).containsExactly("top d 0 755");
    }

    @Test
    void treeThatExceedsTheMemoryIsRefusedBeforeAnyChange() throws Exception {
        site.shell("mkdir top; touch top/{1..100}; rm -r top");
        TreePath top = TreePath.parse("top");

        assertThatThrownBy(() -> site.plan(new Undelete.Request(top, top, Optional.empty(), 20_000)))
                .hasMessageContaining("undelete its subdirectories one at a time");
    }

    @Test
    void reportsEachStageAndTheShareOfTheEntries() throws Exception {
        site.shell("mkdir top; touch top/{1..3}; rm -r top");
        Set<String> reports = new LinkedHashSet<>();
        Undelete.Listener listener =
                (stage, done, total) -> reports.add(stage.startsWith("restoring") ? done + " of " + total : stage);

        try (RootSession session = site.session(site.master.clients())) {
            Undelete.plan(session, site.history(), request("top", "top", Optional.empty()), listener)
                    .execute(session, listener);
        }

        assertThat(reports)
                .startsWith("searching the changelog")
                .containsSubsequence("comparing with the file system", "0 of 4", "3 of 4", "opening the directories");
    }
}
