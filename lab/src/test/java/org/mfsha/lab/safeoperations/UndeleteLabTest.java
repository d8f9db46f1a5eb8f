package org.mfsha.lab.safeoperations;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.mfsha.lab.Host;
import org.mfsha.lab.Lab;
import org.mfsha.lab.RequiresLab;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;
import org.mfsha.moosefs.wire.MasterProbe;

/** Compares a tree before its removal and after {@code mfsha undelete}, as another client sees it. */
@Tag("moosefs")
@RequiresLab
class UndeleteLabTest {
    private static final String TREE =
            "python3 " + System.getProperty("mfsha.root") + "/moosefs/src/test/python/random_tree.py ";

    @Test
    void standbyRestoresATreeRightAfterItsRemovalAndThenServesIt() throws Exception {
        try (Cluster cluster = start()) {
            Lab lab = cluster.lab();
            String standby = cluster.otherCandidate(cluster.leader().node());
            shell(lab, "client1", TREE + "create project 7 143 data");
            List<String> original = shell(lab, "client1", TREE + "describe project");
            shell(lab, "client1", "rm -rf project");

            Commands.Result dryRun = cluster.mfsha(standby, "undelete", "/project", "--dry-run", "--json");
            assertThat(dryRun.output()).contains("\"restored\":144", "\"failed\":0");
            assertThat(shell(lab, "client1", "ls")).doesNotContain("project");
            Commands.Result result = cluster.mfsha(standby, "undelete", "/project");

            assertThat(result.output()).contains("Restored 144 entries.");
            assertThat(result.exit()).isZero();
            assertThat(shell(lab, "client2", TREE + "describe project")).containsExactlyElementsOf(original);

            lab.switchover(Optional.of(standby));
            assertThat(shell(lab, "client1", TREE + "describe project")).containsExactlyElementsOf(original);
        }
    }

    @Test
    void leaderRestoresANameWithAnyBytesBesideItsSuccessor() throws Exception {
        try (Cluster cluster = start()) {
            Lab lab = cluster.lab();
            String leader = cluster.leader().node();
            shell(lab, "client1", "echo old >$'\\xff'; rm $'\\xff'; echo new >$'\\xff'");

            requireRefusalBesideAnotherCommandAndKillThat(cluster, leader);

            Commands.Result refused = undeleteInShell(cluster, leader, "$'\\xff'");
            Commands.Result elsewhere = undeleteInShell(cluster, leader, "$'\\xff' --to $'old\\xfe'");

            assertThat(refused.output()).contains("/?: its name is in use");
            assertThat(refused.exit()).isOne();
            assertThat(elsewhere.output()).contains("Restored 1 entry.");
            assertThat(shell(lab, "client2", "cat $'\\xff' $'old\\xfe'")).containsExactly("new", "old");
        }
    }

    /** The other command waits for the archive's lock, and its session remains when it is killed. */
    private static void requireRefusalBesideAnotherCommandAndKillThat(Cluster cluster, String host) throws Exception {
        Lab lab = cluster.lab();
        Host other = lab.host(cluster.otherCandidate(host));
        Path lock = other.var("mfsha").resolve("archive/lock");
        try (FileChannel channel = FileChannel.open(lock, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
                FileLock _ = channel.lock()) {
            List<String> command = lab.mfshaCommand(other, List.of("undelete", "/other"));
            Process waiting = new ProcessBuilder(other.namespace().inside(command)).start();
            try {
                Await.until(
                        "the session of the other command",
                        Cluster.TIMEOUT,
                        () -> lab.queryMaster(Cluster.TIMEOUT, MasterProbe::sessions).sessions().stream()
                                .anyMatch(session -> session.mountPoint().equals("mfsha undelete")));

                assertThat(cluster.mfsha(host, "undelete", "/any").output())
                        .contains("another `mfsha undelete` is running on " + other.address());
            } finally {
                waiting.descendants().forEach(ProcessHandle::destroyForcibly);
                waiting.destroyForcibly().waitFor();
            }
        }
    }

    /** The exports have a password, and permit quotas. */
    private static Cluster start() throws Exception {
        return Cluster.start(Cluster.spec(), prepared -> prepared.lab().restrictExports("secret"));
    }

    private static Commands.Result undeleteInShell(Cluster cluster, String host, String arguments) throws Exception {
        Lab lab = cluster.lab();
        String command = String.join(" ", lab.mfshaCommand(lab.host(host), List.of("undelete")));
        return cluster.on(host, "bash", "-c", command + " " + arguments);
    }

    private static List<String> shell(Lab lab, String client, String script) throws Exception {
        Path file = Files.writeString(lab.host(client).directory().resolve("script"), script);
        List<String> command = List.of("env", "-C", lab.mount(client).toString(), "bash", "-e", file.toString());
        return Commands.run(lab.host(client).namespace().inside(command))
                .lines()
                .toList();
    }
}
