package org.mfsha.lab.regression;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.mfsha.lab.Lab.TemporaryMount;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.failover.Cluster;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;

/** Base class for tests in which a reply to client1, or a changelog entry, is lost with the leader. */
abstract class LostReplyTests extends TwoMountsTests {
    private final List<TemporaryMount> mounts = new ArrayList<>();
    private String mode = "on";

    @BeforeEach
    final void useDefaultMode() throws Exception {
        useMode("on");
    }

    @AfterEach
    final void removeMounts() throws Exception {
        removeFilters("client1");
        for (TemporaryMount mount : mounts) {
            mount.close();
        }
        mounts.clear();
    }

    /** Sets {@code SYNCHRONOUS} on both candidates. */
    final void useMode(String synchronous) throws Exception {
        if (!mode.equals(synchronous)) {
            mode = synchronous;
            cluster.setSynchronousMode(mode, cluster.candidates());
        }
    }

    /** Starts a further mount on client1, which lasts until the end of the test. */
    final Path newMount(String... options) throws Exception {
        mounts.add(cluster.lab().mountTemporarily("client1", options));
        return mounts.getLast().path();
    }

    /** Stalls each connection of client1 at its first message that has one of these types, in the syntax of nft. */
    final void dropReplies(String types) throws Exception {
        filter("client1", "input", "tcp sport 9421 @ih,0,32 " + types + " drop");
    }

    final void filter(String host, String hook, String rule) throws IOException, InterruptedException {
        String chain = "ip fault on_" + hook;
        String rules = "add table ip fault; add chain %s { type filter hook %s priority -500; }; add rule %s %s"
                .formatted(chain, hook, chain, rule);
        assertThat(cluster.on(host, "nft", rules)).returns(0, Commands.Result::exit);
    }

    final void removeFilters(String host) throws IOException, InterruptedException {
        assertThat(cluster.on(host, "nft", "add table ip fault; delete table ip fault"))
                .returns(0, Commands.Result::exit);
    }

    /** Cuts the leader's power, and waits until the standby serves. */
    final Object loseLeader() throws Exception {
        cluster.lab().powerOff(leader);
        removeFilters("client1");
        removeFilters(standby);
        if (mode.equals("strict")) {
            cluster.awaitStatus(standby, "a new epoch", status -> status.epoch() > epoch);
            mode = "on"; // The new leader has no standby.
            cluster.setSynchronousMode(mode, List.of(standby));
        }
        return cluster.awaitLeaderAbove(epoch);
    }

    /** Returns the changelog in the working directory of the leader's mfsmaster, since the hour before this one. */
    final String leaderChangelog() throws IOException {
        var text = new StringBuilder();
        for (var master : cluster.lab().processes(leader, ProcessSelector.MFSMASTER)) {
            for (String name : List.of("changelog.1.mfs", "changelog.0.mfs")) {
                Path file = Path.of("/proc/" + master.pid() + "/cwd", name);
                text.append(Files.exists(file) ? Files.readString(file, StandardCharsets.ISO_8859_1) : "");
            }
        }
        return text.toString();
    }

    final void awaitSteadyState() throws Exception {
        List<String> synchronous = mode.equals("off") ? List.of() : List.of(standby);
        cluster.awaitStatus(
                leader,
                "the synchronous standbys " + synchronous,
                status -> status.synchronous().equals(synchronous));
        awaitRecovery();
        Await.until(
                "the standby to record the end of the recovery",
                Cluster.TIMEOUT,
                () -> cluster.mfsha(standby, "history", "--verbose")
                        .output()
                        .matches("(?s).*epoch " + epoch + ", .*recovery completed.*"));
    }

    final void awaitRecovery() throws Exception {
        Await.until(
                "the end of the recovery",
                Cluster.TIMEOUT,
                () -> !cluster.recovery().active());
    }

    static <T> Future<T> inBackground(Callable<T> call) {
        var task = new FutureTask<>(call);
        Thread.ofPlatform().daemon().start(task);
        return task;
    }

    static <T> T result(Future<T> task) throws Exception {
        return task.get(Cluster.TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    }
}
