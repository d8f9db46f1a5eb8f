package org.mfsha.lab.onemaster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.mfsha.lab.Host;
import org.mfsha.lab.HostFaults;
import org.mfsha.lab.HostKind;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.fixture.Advice;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.fixture.SharedClusterTests;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;
import org.mfsha.lab.system.Signals;

/** Regression tests for conditions under which a node was reported as a hot standby and then failed at the takeover. */
final class ReadinessLabTest extends SharedClusterTests {
    private static final Pattern ADDRESS = Pattern.compile("[0-9]+([.][0-9]+){3}");
    private static final String EXPORTS =
            "10.77.0.71 / rw,alldirs,admin,maproot=0:0\n10.77.0.72 / rw,alldirs,maproot=0:0\n";

    @Override
    protected Cluster startCluster() throws Exception {
        return Cluster.start(Cluster.spec(), prepared -> {
            HostFaults.enable(prepared.lab());
            for (Host host : prepared.lab().hosts(HostKind.CANDIDATE)) {
                Files.writeString(host.etc("mfsexports.cfg"), EXPORTS);
                Files.writeString(host.etc("mfsmaster.cfg"), "SYSLOG_MIN_LEVEL = ERROR\n", StandardOpenOption.APPEND);
            }
        });
    }

    private Host host(String name) throws IOException {
        return cluster.lab().host(name);
    }

    private AgentStatus killMaster() throws Exception {
        cluster.lab().kill(leader, ProcessSelector.MFSMASTER);
        return cluster.awaitLeaderAbove(epoch);
    }

    private void awaitDegradations(String... causes) throws Exception {
        cluster.awaitStatus(
                leader,
                standby + " with the degradations " + List.of(causes),
                status -> status.node(standby).orElseThrow().degradations().equals(List.of(causes)));
    }

    private Commands.Result apply(String node, String exports) throws Exception {
        Files.writeString(host(node).etc("mfsexports.cfg"), exports);
        return cluster.mfsha(node, "apply");
    }

    private int runTool(String client, String name, String... arguments) throws Exception {
        List<String> command =
                new ArrayList<>(List.of(host(client).moosefs().program(name).toString()));
        command.addAll(List.of(arguments));
        return Commands.tryRun(host(client).namespace().inside(command)).exit();
    }

    @Tag("moosefs")
    @Test
    void convertedFlockNeitherStopsTheStandbyNorIsLostInATakeover() throws Exception {
        Path file = Files.createFile(cluster.lab().mount("client1").resolve("converted"));
        Path locked = directory.resolve("locked");
        String before = cluster.log(standby);
        long holder = Commands.start(
                List.of(
                        "bash",
                        "-c",
                        "exec 8<$0 9<$0; flock -x 8 && flock -s -n 8 && flock -s "
                                + "9 && flock -u 8 && touch $1; exec sleep 300",
                        file.toString(),
                        locked.toString()),
                directory.resolve("holder.log"));
        try {
            Await.until("the locks", Cluster.TIMEOUT, () -> Files.exists(locked));

            assertThat(killMaster().node()).isEqualTo(standby);

            assertThat(cluster.log(standby).substring(before.length())).doesNotContain("cannot replay");
            String other = cluster.lab().mount("client2").resolve("converted").toString();
            assertThat(cluster.on("client2", "flock", "-x", "-n", other, "true").exit())
                    .isOne();
            assertThat(cluster.on("client2", "flock", "-s", "-n", other, "true").exit())
                    .isZero();
        } finally {
            Signals.KILL.send(List.of(holder));
        }
    }

    /**
     * Writes a changelog entry that mfsmaster cannot replay. The replay runs with administrator permissions, so it
     * changes one more file than the leader did.
     */
    private void writeUnreplayableEntry(String name) throws Exception {
        cluster.expectIncident("mfsmaster exited (code");
        Path admin = cluster.lab().mount("client1");
        Files.createFile(Files.createDirectory(admin.resolve(name)).resolve("file"));
        assertThat(runTool("client1", "mfscreatesclass", "-M", admin.toString(), "-a", "1", "-K", "2", name))
                .isZero();
        assertThat(runTool("client1", "mfssetsclass", name, admin + "/" + name + "/file"))
                .isZero();
        runTool("client2", "mfssetsclass", "-r", "3CP", cluster.lab().mount("client2") + "/" + name);
    }

    @Tag("long")
    @Test
    void standbyRecoversFromRejectedEntryWithNewCheckpoint() throws Exception {
        int before = cluster.log(standby).length();

        writeUnreplayableEntry("recovers");

        awaitNewStandbyAfterRejection(before);
        assertThat(killMaster().node()).isEqualTo(standby);
    }

    private void awaitNewStandbyAfterRejection(int logOffset) throws Exception {
        Await.until(
                "a new standby after the rejection",
                Cluster.TIMEOUT,
                () -> cluster.log(standby)
                        .substring(logOffset)
                        .matches(
                                "(?s).*cannot replay changelog entry [0-9]+ \\(SETSCLASS.*hot standby is loaded at.*"));
        cluster.awaitHot(standby);
    }

    @Tag("long")
    @Test
    void operatorSkipsTheEntriesThatNoCandidateCanReplay() throws Exception {
        cluster.stopAgent(standby);
        writeUnreplayableEntry("skips");
        writeUnreplayableEntry("again");
        Files.createFile(cluster.lab().mount("client1").resolve("after-the-entry"));
        cluster.lab().kill(leader, ProcessSelector.MFSMASTER);

        String reason = cluster.awaitStatus(
                        leader,
                        "the rejected entry",
                        status -> status.node(leader)
                                .orElseThrow()
                                .notReadyReason()
                                .contains("skip-entry"))
                .node(leader)
                .orElseThrow()
                .notReadyReason();
        String version = reason.replaceAll(".*changelog entry ([0-9]+) .*", "$1");
        Advice advice = Advice.forNode(cluster, "w1", leader, "no-replica");
        assertThat(advice.follow(leader, "skip-entry")).contains("Use this command only if the cluster has no leader");
        assertThat(reason).contains("client 10.77.0.71 or 10.77.0.72");
        Commands.Result skipped = cluster.mfsha(leader, "skip-entry", version, "--all");
        assertThat(skipped.output()).contains("entry " + version + " (SETSCLASS", "Skipped 2 in total");
        assertThat(skipped.exit()).isZero();

        cluster.awaitLeaderAbove(epoch);
        assertThat(cluster.lab().mount("client2").resolve("after-the-entry")).exists();

        // The other node is hot on its own files for a moment, until it replays the skipped entry.
        int before = cluster.log(standby).length();
        cluster.lab().start(standby);
        awaitNewStandbyAfterRejection(before);
    }

    @Test
    void removedClientIsRefusedFromTheFirstRequestAfterATakeover() throws Exception {
        Path removed = cluster.lab().mount("client2");
        Commands.Result invalid = apply(leader, "10.77.0.71 / rw,mapall=no-such-user\n* / ro\n");
        assertThat(invalid.exit()).isOne();
        assertThat(invalid.output()).contains("nothing was changed", standby + ": ", "no-such-user");
        String restricted = "10.77.0.71 / rw,alldirs,admin,maproot=0:0\n10.77.0.72 / ro\n";
        Commands.Result refused = apply(standby, restricted);
        assertThat(refused.exit()).isOne();
        assertThat(refused.output())
                .containsPattern("10.77.0.72:.* would lose the right to write")
                .doesNotContain("10.77.0.71:");
        Files.writeString(host(leader).etc("mfsexports.cfg"), "10.78.0.0/24 / rw\n");
        assertThat(cluster.mfsha(leader, "apply", "--dry-run").output())
                .containsPattern("10.77.0.71:.* would be locked out")
                .contains("--allow-outage");
        Files.createFile(removed.resolve("still-allowed"));

        Commands.Result applied = cluster.mfsha(standby, "apply", "--allow-outage");
        long writer = Commands.start(
                List.of(
                        "bash",
                        "-c",
                        "echo started; for ((i = 0; ; i++)); do : >$0/forbidden$i; sleep 0.01; done",
                        removed.toString()),
                directory.resolve("writer.log"));
        try {
            assertThat(applied.output()).contains(leader + ": reloaded", standby + ": stored");
            assertThat(host(leader).etc("mfsexports.cfg")).content().contains("10.77.0.72 / ro");
            Await.until(
                    "the writer to start",
                    Cluster.TIMEOUT,
                    () -> Files.readString(directory.resolve("writer.log")).contains("started"));
            killMaster();
            cluster.awaitStatus(standby, "the end of the recovery", status -> !status.recovering());

            assertThat(cluster.lab().mount("client1")).isDirectoryNotContaining("glob:**/forbidden*");
        } finally {
            Signals.KILL.send(List.of(writer));
            assertThat(apply(standby, EXPORTS).exit()).isZero();
            remount("client2");
        }
    }

    /** Remounts a client, because a mount keeps the flags of the export with which it last registered. */
    private void remount(String client) throws Exception {
        cluster.lab().powerOff(client);
        cluster.lab().powerOn(client);
    }

    @Tag("long")
    @Test
    void nodeThatWasDownDoesNotServeBeforeItHasFetchedTheConfiguration() throws Exception {
        cluster.stopAgent(standby);
        cluster.awaitProblem(leader, "node-unreachable", standby);
        assertThat(apply(leader, EXPORTS + "10.9.9.9 / ro\n").output()).contains(standby + ": unreachable");
        cluster.lab().powerOff(leader);

        cluster.lab().start(standby);
        cluster.awaitNotReady(standby, standby, "config-outdated");

        cluster.lab().powerOn(leader);
        cluster.restoreSteadyState();
        assertThat(host(standby).etc("mfsexports.cfg")).content().contains("10.9.9.9");
    }

    @Tag("long")
    @Test
    void electsLeaderWhenEveryFsyncTakesOneSecond() throws Exception {
        List<Host> nodes = cluster.lab().hosts().stream().filter(Host::hasAgent).toList();
        try {
            for (Host node : nodes) {
                HostFaults.delayFsync(node, Duration.ofSeconds(1));
            }
            awaitDegradations("slow-disk");
            Commands.Result refused = cluster.mfsha(leader, "switchover");
            assertThat(refused.exit()).isOne();
            assertThat(refused.output()).contains(standby, "DATA_PATH");

            cluster.lab().powerOff(leader);

            assertThat(cluster.lab().awaitLeader(epoch, Duration.ofMinutes(2)).node())
                    .isEqualTo(standby);
            Files.createFile(cluster.lab().mount("client1").resolve("slow"));
        } finally {
            for (Host node : nodes) {
                HostFaults.delayFsync(node, Duration.ZERO);
            }
            cluster.awaitNoProblem(standby, "slow-disk");
        }
    }

    @Tag("long")
    @Test
    void standbyIsNotReadyIfItsClockIsOffByOneDay() throws Exception {
        try {
            for (int days : new int[] {1, -1}) {
                HostFaults.shiftClock(host(standby), Duration.ofDays(days));
                cluster.awaitNotReady(leader, standby, "clock-wrong", "86400");
                HostFaults.shiftClock(host(standby), Duration.ZERO);
                cluster.awaitHot(standby);
            }
        } finally {
            HostFaults.shiftClock(host(standby), Duration.ZERO);
        }
    }

    @Tag("long")
    @Test
    void standbyReplacesALeaderWhoseClockIsWrong() throws Exception {
        try {
            HostFaults.shiftClock(host(leader), Duration.ofSeconds(60));
            cluster.awaitDegradation("w1", leader, "clock-offset", "60");
            cluster.lab().powerOff(leader);

            assertThat(cluster.awaitLeaderAbove(epoch).node()).isEqualTo(standby);
        } finally {
            HostFaults.shiftClock(host(leader), Duration.ZERO);
        }
    }

    @Tag("long")
    @Test
    void restartedStandbyWithAWrongClockDoesNotLead() throws Exception {
        try {
            HostFaults.shiftClock(host(standby), Duration.ofDays(2));
            awaitNotReady("clock-wrong");
            cluster.lab().powerOff(leader);
            Cluster.terminateAgent(cluster.lab(), standby);
            cluster.lab().start(standby);

            awaitNotReady("clock-wrong");
            assertThat(cluster.mfsha(standby, "failover").output()).contains("ahead of that of w1", "Correct the");
        } finally {
            HostFaults.shiftClock(host(standby), Duration.ZERO);
        }
        assertThat(cluster.awaitLeaderAbove(epoch).node()).isEqualTo(standby);
    }

    private void awaitNotReady(String id) throws Exception {
        cluster.awaitStatus(
                standby,
                id,
                status -> status.node(standby).orElseThrow().notReadyId().equals(id));
    }

    @Tag("long")
    @Test
    void standbyThatMissedAnApplyWithoutChangesCanLead() throws Exception {
        cluster.stopAgent(standby);
        assertThat(cluster.mfsha(leader, "apply").output()).contains(standby + ": unreachable");
        cluster.lab().powerOff(leader);

        cluster.lab().start(standby);

        // Whether the leader wrote entries meanwhile is a separate question, which only the election asks.
        cluster.awaitStatus(
                standby,
                "the result of an election",
                status -> status.isLeader()
                        || status.node(standby).orElseThrow().notReadyId().equals("entries-missing"));
    }

    @Tag("long")
    @Test
    void recentFileIsReadableAfterTakeoverByNodeWhoseClockIsBehind() throws Exception {
        try {
            HostFaults.shiftClock(host(standby), Duration.ofSeconds(-28));
            awaitDegradations("clock-offset");
            Files.writeString(cluster.lab().mount("client1").resolve("recent"), "content");

            assertThat(killMaster().node()).isEqualTo(standby);

            Path file = cluster.lab().mount("client2").resolve("recent");
            assertThat(Await.within("the read", Duration.ofSeconds(15), () -> Files.readString(file)))
                    .isEqualTo("content");
        } finally {
            HostFaults.shiftClock(host(standby), Duration.ZERO);
        }
    }

    @Tag("long")
    @Test
    void secondInterfaceOfLeaderIsNotTreatedAsVirtualIpConflict() throws Exception {
        var wire = cluster.lab().bridgeNamespace();
        var namespace = host(leader).namespace();
        wire.ip("link", "add", "second", "type", "veth", "peer", "name", "eth1", "netns", namespace.name());
        try {
            wire.ip("link", "set", "second", "master", "br0", "up");
            namespace.ip("addr", "add", "192.168.9.1/24", "dev", "eth1");
            namespace.ip("link", "set", "eth1", "up");
            // Only the second interface replies, so the standby cannot miss it.
            cluster.on(leader, "sysctl", "-w", "net.ipv4.conf.eth0.arp_ignore=8");
            cluster.stopAgent(standby);

            cluster.restoreSteadyState();

            assertThat(cluster.mfsha(leader, "switchover", "--dry-run", "--force")
                            .exit())
                    .isZero();
        } finally {
            cluster.on(leader, "sysctl", "-w", "net.ipv4.conf.eth0.arp_ignore=0");
            wire.ip("link", "del", "second");
            remount("client1");
            remount("client2");
        }
    }

    @Tag("long")
    @Test
    void closedClientPortDegradesTheStandby() throws Exception {
        assertFirewallRuleDegradesStandby(9421, "reject");
    }

    @Tag("long")
    @Test
    void smallPathMtuDegradesTheStandby() throws Exception {
        assertFirewallRuleDegradesStandby(9420, "meta length gt 1000 drop");
    }

    private void assertFirewallRuleDegradesStandby(int port, String action) throws Exception {
        String rule = "tcp dport " + port + " " + action;
        String table = "table ip test { chain in { type filter hook input priority 0; " + rule + "; }; }";
        assertThat(cluster.on(standby, "nft", table).exit()).isZero();
        try {
            cluster.awaitDegradation("w1", standby, "client-path", String.valueOf(port));
        } finally {
            cluster.on(standby, "nft", "delete table ip test");
        }
        awaitDegradations();
    }

    @Tag("long")
    @Test
    void newLeaderReportsClientThatDoesNotReconnect() throws Exception {
        Files.createFile(cluster.lab().mount("client2").resolve("connected"));
        // The leader reports its connections periodically, and may have taken over only a moment ago.
        cluster.awaitStatus(leader, "the end of the recovery", status -> !status.recovering());
        cluster.lab().cut("client2");
        try {
            killMaster();

            cluster.awaitStatus(
                    standby,
                    "that only client2 has not reconnected",
                    status -> status.problems("hosts-not-reconnected").stream()
                            .anyMatch(message -> ADDRESS.matcher(message)
                                    .results()
                                    .map(MatchResult::group)
                                    .toList()
                                    .equals(List.of("10.77.0.72"))));
        } finally {
            cluster.lab().heal("client2");
        }
        cluster.awaitNoProblem(standby, "hosts-not-reconnected");
    }
}
