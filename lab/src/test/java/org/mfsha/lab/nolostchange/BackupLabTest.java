package org.mfsha.lab.nolostchange;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.lab.Lab;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.fixture.SharedClusterTests;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;

/** Tests {@code mfsha backup}, the preview of a rollback, and the refusal of a newer format, in a running cluster. */
@Timeout(300)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class BackupLabTest extends SharedClusterTests {
    /** The lab can be in another user's checkout, where the commands would refuse to write. */
    @TempDir
    private Path scratch;

    private String succeed(String node, String... arguments) throws Exception {
        Commands.Result result = cluster.mfsha(node, arguments);
        assertThat(result.exit()).as(result.output()).isZero();
        return result.output();
    }

    /** Returns the bytes of the newest metadata in a backup, which include the names of all files. */
    private String restore(Path backup, String name) throws Exception {
        Files.setPosixFilePermissions(scratch, PosixFilePermissions.fromString("rwx--x--x"));
        Path into = scratch.resolve(name);
        var _ = succeed(standby, "restore", "--from", backup.toString(), "--latest", "--into", into.toString());
        return Files.readString(into.resolve("metadata.mfs"), StandardCharsets.ISO_8859_1);
    }

    @Test
    @Order(1)
    void backupHasLastChangeOnLeaderAndInMaintenanceModeAndAllNodesKnowIt() throws Exception {
        Path mount = cluster.lab().mount("client1");
        Path backup = scratch.resolve("backup");
        Files.createDirectory(mount.resolve("before-first-backup"));
        assertThat(succeed(leader, "backup", backup.toString())).contains("is current and verified");
        assertThat(restore(backup, "first")).contains("before-first-backup");

        var _ = succeed(standby, "maintenance", standby, "on", "--allow-outage");
        try {
            Files.createDirectory(mount.resolve("before-second-backup"));
            assertThat(succeed(standby, "backup", backup.toString(), "--json"))
                    .contains("\"current\" : true", "\"restored\" : true", "\"warnings\" : [ ]");
        } finally {
            var _ = succeed(standby, "maintenance", standby, "off");
        }

        assertThat(restore(backup, "second")).contains("before-first-backup", "before-second-backup");
        assertThat(backup.resolve("mfsexports.cfg")).isNotEmptyFile();
        Await.until(
                "the witness to know the backup",
                Cluster.TIMEOUT,
                () -> cluster.mfsha("w1", "status").output().contains(" ago, in " + backup + " on " + standby));
        assertThat(cluster.mfsha("w1", "backup", backup.toString()).output()).contains("stores no metadata");
        assertThat(cluster.mfsha(leader, "backup", mount.resolve("backup").toString())
                        .output())
                .contains("is on MooseFS");
    }

    @Test
    @Order(2)
    void rollbackNamesExactlyTheFilesThatAreThenUnreadable() throws Exception {
        Path mount = cluster.lab().mount("client1");
        Commands.run("sh", "-ec", """
                cd "$0"
                for name in untouched truncated purged trashed; do
                    echo old content | dd of=$name conv=fsync status=none
                done
                """, mount.toString());
        String version = succeed(leader, "backup", scratch.resolve("backup").toString())
                .strip()
                .replaceFirst("(?s).*version ([0-9]+)\\.", "$1");
        Commands.run("sh", "-ec", "cd $0; truncate --size 3 truncated; : >purged; rm trashed", mount.toString());

        String output = succeed(leader, "rollback", "--yes", "--version", version);

        assertThat(output)
                .containsSubsequence("deleted (1):\n  /purged\n", "newer contents (1):\n  /truncated\n", "UNDONE")
                .doesNotContain("/untouched", "/trashed");
        cluster.restoreSteadyState();
        try (Lab.TemporaryMount fresh = cluster.lab().mountTemporarily("client2")) {
            assertThat(fresh.path().resolve("trashed")).hasContent("old content");
            assertThat(fresh.path().resolve("untouched")).hasContent("old content");
            Await.until(
                    "the chunkservers to report the newer chunk",
                    Cluster.TIMEOUT,
                    () -> cluster.on(
                                    "client2",
                                    "mfsfileinfo",
                                    fresh.path().resolve("truncated").toString())
                            .output()
                            .contains("WRONG VERSION"));
        }
        assertThat(succeed(standby, "backup", scratch.resolve("backup").toString()))
                .as("a backup across the jump of the version")
                .contains("is current and verified");
    }

    @Test
    @Order(3)
    void agentAndCommandsRefuseNewerFormatWithoutChange() throws Exception {
        Path data = cluster.lab().host(standby).var("mfsha");
        cluster.stopAgent(standby);
        assertThat(data.resolve("format")).hasContent("1");
        Files.writeString(data.resolve("format"), "2\n");
        String before = Commands.run("find", data.toString(), "-printf", "%p %s %C@\n");
        try {
            for (String command :
                    List.of("run", "doctor", "leave --yes --allow-outage", "backup " + scratch + "/new")) {
                Commands.Result result = cluster.mfsha(standby, command.split(" "));
                assertThat(result.exit()).as(command).isNotZero();
                assertThat(result.output()).contains("has format 2").doesNotContain("delete", "remove");
            }
            assertThat(Commands.run("find", data.toString(), "-printf", "%p %s %C@\n"))
                    .isEqualTo(before);
        } finally {
            Files.writeString(data.resolve("format"), "1\n");
        }
    }
}
