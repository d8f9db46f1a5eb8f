package org.mfsha.cli.commands;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.mfsha.agent.master.standby.PrivateHost;
import org.mfsha.cli.undelete.ExclusiveSession;
import org.mfsha.moosefs.config.ExportTable;
import org.mfsha.moosefs.files.ReplicaDir;
import org.mfsha.moosefs.wire.Inode;
import org.mfsha.moosefs.wire.InodeRequest;
import org.mfsha.moosefs.wire.RootSession;
import org.mfsha.moosefs.wire.Route;
import org.mfsha.node.archive.Archive;
import org.mfsha.node.archive.ArchiveFixtures;
import org.mfsha.node.archive.ReplicaDirScanner;
import org.mfsha.node.control.Api;
import org.mfsha.node.control.ExitStatus;
import org.mfsha.node.key.KeyFile;
import org.mfsha.node.status.BackupStatus;
import org.mfsha.node.status.RiskExamples;
import org.mfsha.node.status.TestJson;

/**
 * Runs the commands that read the current history on a host with a real mfsmaster and a mock agent. A user has removed
 * the file /top/early 100 s ago, and the directory /top with a file and a link 50 s ago.
 */
@Tag("moosefs")
final class UndeleteCommandIT {
    private static final InetSocketAddress MASTER = new InetSocketAddress("10.0.0.100", 9421);

    private final long now = Instant.now().getEpochSecond();

    @AutoClose
    private PrivateHost host;

    @AutoClose
    private MockNode node;

    private Path data;

    @BeforeEach
    void start() throws Exception {
        host = new PrivateHost();
        data = host.config().local().dataPath();
        KeyFile.create(host.config().local().keyFile(), new SecureRandom());
        node = new MockNode(data.getParent(), host.configText());
        node.operations.add(Api.STATUS, (_, _) -> RiskExamples.status("a", "a leader position=1"));
        ReplicaDir replica = host.createReplica(
                (now - 200) + "|CREATE(1,top,2,488,0,7,8,0):2",
                (now - 200) + "|CREATE(2,file,1,416,0,7,8,0):3",
                (now - 200) + "|CREATE(2,early,1,416,0,7,8,0):4",
                (now - 200) + "|SYMLINK(2,link,file,7,8):5",
                (now - 200) + "|LENGTH(3,5,0)",
                (now - 200) + "|LENGTH(4,6,0)",
                (now - 100) + "|UNLINK(2,early):4",
                (now - 50) + "|UNLINK(2,file):3",
                (now - 50) + "|UNLINK(2,link):5",
                (now - 50) + "|UNLINK(1,top):2");
        Path directory = replica.directory();
        host.store().saveLineage(directory, ArchiveFixtures.lineage(replica.checkpointVersion()));
        new Archive(data.resolve("archive"))
                .importReplica(ReplicaDirScanner.scan(directory, List.of(), Long.MAX_VALUE));
        Files.copy(directory.resolve(ReplicaDir.CHECKPOINT_NAME), directory.resolve("metadata.mfs"));
        host.launcher().ownership().applyWithEntries(directory);
        host.run(() -> host.startUnmanagedMaster(directory));
    }

    private int run(String command) throws Exception {
        var exitStatus = new AtomicInteger();
        host.run(() -> exitStatus.set(node.run(command)));
        return exitStatus.get();
    }

    private static ExclusiveSession session(String source) throws IOException {
        return ExclusiveSession.open(
                new Route(Inet4Address.ofLiteral(source), MASTER), ExportTable.parse(""), List.of());
    }

    /** Asks mfsmaster for the type, the mode and the owner of an entry. */
    private String describe(String path) throws Exception {
        var text = new StringBuilder();
        host.run(() -> {
            try (ExclusiveSession exclusive = session("10.0.0.1")) {
                RootSession session = exclusive.session();
                Optional<Inode> found =
                        session.execute(InodeRequest.lookup(Inode.ROOT, ".")).entry();
                for (String name : path.split("/", -1)) {
                    found = found.isEmpty()
                            ? found
                            : session.execute(InodeRequest.lookup(found.get().number(), name))
                                    .entry();
                }
                text.append(found.map(inode -> "%s %o %d".formatted(inode.type(), inode.mode(), inode.uid()))
                        .orElse("absent"));
            }
        });
        return text.toString();
    }

    @Test
    void restoresTheLastRemovalAndThenWithTheSuggestedTimeTheEarlierOne() throws Exception {
        assertThat(run("undelete /top --dry-run")).as("%s", node).isZero();
        assertThat(node.out()).contains("/top/file: restore from the trash", "Another removal there, of 1 entry");
        assertThat(run("undelete /top --dry-run --json")).isZero();
        assertThat(TestJson.parseObject(node.out()))
                .containsEntry("restored", 3)
                .containsEntry("dryRun", true);
        String suggested = node.out().replaceFirst("(?s).*otherRemovals.*?\"at\":\"(.*?) (.*?)\".*", "$1T$2");
        assertThat(describe("top")).isEqualTo("absent");

        assertThat(run("undelete /top")).as("%s", node).isZero();
        assertThat(describe("top")).isEqualTo("DIRECTORY 750 7");
        assertThat(describe("top/file")).isEqualTo("FILE 640 7");
        assertThat(describe("top/early")).isEqualTo("absent");

        assertThat(run("undelete /top --at " + suggested)).as("%s", node).isZero();
        assertThat(node.out()).contains("Restored 1 entry.");
        assertThat(describe("top/early")).isEqualTo("FILE 640 7");
    }

    @Test
    void timeIncludesTheChangesOfItsSecond() throws Exception {
        assertThat(run("undelete /top --to /copy --at " + Instant.ofEpochSecond(now - 100)))
                .as("%s", node)
                .isZero();

        assertThat(describe("copy/link")).isEqualTo("SYMLINK 777 7");
        assertThat(describe("copy/early")).isEqualTo("absent");
        assertThat(run("undelete /top --at 2001-01-01T00:00Z")).isEqualTo(ExitStatus.FAILED);
        assertThat(node.err()).contains("cannot be restored");
        assertThat(run("undelete /top/link --to /copy/file")).isEqualTo(ExitStatus.FAILED);
        assertThat(node.toString()).contains("/copy/file: its name is in use", "1 entry cannot come back");
    }

    @Test
    void onlyAnUndeletionOnANodeExcludesAnother() throws Exception {
        host.run(() -> {
            try (var _ = session("10.0.0.1")) {
                assertThat(node.run("undelete /top")).isEqualTo(ExitStatus.FAILED);
                assertThat(node.err()).contains("is running on 10.0.0.1");
            }
            PrivateHost.execute("ip", "address", "add", "10.0.0.50/32", "dev", "lo");
            try (var _ = session("10.0.0.50")) {
                assertThat(node.run("undelete /top --dry-run")).as("%s", node).isZero();
            }
        });
    }

    @Test
    void backupIsCurrentAndRecordedAndPathsNamesAFile() throws Exception {
        assertThat(run("backup " + data.resolveSibling("backup")))
                .as("%s", node)
                .isZero();

        assertThat(node.out()).contains("is current and verified");
        assertThat(BackupStatus.read(data).orElseThrow().node()).isEqualTo("a");
        assertThat(run("paths 3")).as("%s", node).isZero();
        assertThat(node.out()).startsWith("inode 3 (").contains("top/file");
    }

    @Test
    void restorePrintsOnlyJsonAndNamesItsOwnResultAsTheObstacleToARepetition() throws Exception {
        Path into = data.resolveSibling("restored");

        assertThat(run("restore --latest --json --into " + into)).as("%s", node).isZero();
        assertThat(TestJson.parseObject(node.out())).containsEntry("file", into + "/metadata.mfs");

        assertThat(run("restore --latest --into " + into)).isEqualTo(ExitStatus.FAILED);
        assertThat(node.err()).contains("is not empty");
        assertThat(into.resolve("metadata.mfs")).exists();
    }

    @Test
    void rollbackIsRequestedOnlyAfterItsPreviewWasConfirmed() throws Exception {
        List<Api.Rollback> requests = new CopyOnWriteArrayList<>();
        node.operations
                .add(Api.ROLLBACK_STATE, (_, _) -> new Api.RollbackState(false, false, ""))
                .add(Api.ROLLBACK_PREVIEW, (_, _) -> new Api.RollbackPreview("a", List.of("10.0.0.50")))
                .add(Api.ROLLBACK, (request, _) -> {
                    requests.add(request);
                    return new Api.RollbackState(false, true, "done");
                });
        String rollback = "rollback --at " + Instant.ofEpochSecond(now - 60);

        assertThat(run(rollback)).isEqualTo(ExitStatus.FAILED);
        assertThat(node.out()).contains("No file will be unreadable", "on these hosts first: 10.0.0.50");
        assertThat(run(rollback + " --yes --dry-run --json")).as("%s", node).isZero();
        Map<String, Object> preview = TestJson.parseObject(node.out());
        assertThat(preview).containsEntry("mounts", List.of("10.0.0.50")).containsKey("unreadable");
        assertThat(run("rollback --version 999 --yes")).isEqualTo(ExitStatus.FAILED);
        assertThat(requests).isEmpty();

        assertThat(run(rollback + " --yes")).as("%s", node).isZero();
        assertThat(requests).containsExactly(new Api.Rollback(1, (Integer) preview.get("version"), List.of()));
    }
}
