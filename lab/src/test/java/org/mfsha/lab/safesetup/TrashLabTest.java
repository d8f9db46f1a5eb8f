package org.mfsha.lab.safesetup;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.mfsha.lab.Lab;
import org.mfsha.lab.RequiresLab;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;

/** Runs the guide's commands for MooseFS's trash, and checks what the guide states about the result. */
@Tag("long")
@Tag("moosefs")
@RequiresLab
class TrashLabTest {
    /** MooseFS cuts off the start of such a path in the names of the trash (filesystem.c, 4.57.5). */
    private static final String LONG_NAME = "n".repeat(250);

    /** Leaves an older version of a file in the trash too. */
    private static final String CREATE_TREE = """
            umask 077
            mkdir -p projects/private projects/empty other/projects && cd projects
            echo old >report && rm report && echo current >report
            echo secret >'private/a b'
            echo long >%s
            echo linked >first && ln first second
            echo deleted >taken
            ln -s report symlink && mkfifo pipe
            echo other >../other/projects/file
            chown -R 1000 .
            """.formatted(LONG_NAME);

    @Test
    void guideRestoresLatestFilesOfOneDirectoryWithoutLinksOrPermissionsOfDirectories() throws Exception {
        try (Lab lab = Lab.up(Cluster.spec().withHosts(1, 0, 1, 2).asBare())) {
            lab.awaitChunkserverDisks(Cluster.TIMEOUT);
            shell(lab, "client1", CREATE_TREE);
            Instant before = Instant.now();
            Await.until(
                    "a later second on mfsmaster's clock",
                    Cluster.TIMEOUT,
                    () -> Duration.between(before, Instant.now()).toSeconds() >= 2);
            shell(lab, "client1", "rm projects/first; rm -r projects other; umask 077; mkdir projects");
            shell(lab, "client1", "umask 077; echo new >projects/taken");

            Path home = lab.host("client1").directory();
            String output = shell(lab, "client1", "set +e; cd " + home + "\n" + guide(home, before));

            assertThat(output.lines()).contains("projects/private/a b");
            assertThat(output.lines().filter(line -> line.startsWith("mv:")))
                    .singleElement()
                    .asString()
                    .contains("taken", "File exists");
            String tree = shell(lab, "client2", "find * -printf '%p %U %m\\n'");
            assertThat(tree.lines())
                    .as(output)
                    .containsExactlyInAnyOrder(
                            "projects 0 700",
                            "projects/taken 0 600",
                            "projects/report 1000 600",
                            "projects/second 1000 600",
                            "projects/" + LONG_NAME + " 1000 600",
                            "projects/private 0 755",
                            "projects/private/a b 1000 600");
            assertThat(shell(lab, "client2", "cd projects; cat report private/* taken"))
                    .isEqualTo("current\nsecret\nnew");
        }
    }

    private static String guide(Path home, Instant before) {
        return GuideDocument.page("backup").chapter("Restore files from the trash").blocks().stream()
                .flatMap(block -> block.text().stream())
                .collect(Collectors.joining("\n"))
                .replace("mfsmount", "mfsmount -H " + Lab.VIRTUAL_IP)
                .replace("/mnt/", home + "/")
                .replace("2026-11-25 14:03:05", "@" + before.getEpochSecond());
    }

    private static String shell(Lab lab, String client, String script) throws Exception {
        Path file = Files.writeString(lab.host(client).directory().resolve("script"), script);
        String mount = lab.mount(client).toString();
        List<String> command = List.of("env", "-C", mount, "LC_ALL=C", "bash", "-e", file.toString());
        return Commands.run(lab.host(client).namespace().inside(command));
    }
}
