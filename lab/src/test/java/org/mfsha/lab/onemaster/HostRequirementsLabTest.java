package org.mfsha.lab.onemaster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.mfsha.lab.HostDisk;
import org.mfsha.lab.LabSpec;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.fixture.Advice;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.fixture.SharedClusterTests;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;

/** Tests hosts that lack a resource or have blocked logs. All nodes run with {@code ip_nonlocal_bind} set. */
@Tag("long")
class HostRequirementsLabTest extends SharedClusterTests {
    /** Passes the agent's log through a pipe, and redirects its {@code /dev/log} to the directory of the host. */
    private static final String LAUNCHER = """
            #!/bin/sh -e
            mfsha='PROGRAM'
            if [ "$1" != run ]; then exec "$mfsha" "$@"; fi
            export host="${3%/etc/*}" # The arguments are: run -c LAB/HOST/etc/mfsha.cfg
            sysctl -qw net.ipv4.ip_nonlocal_bind=1
            mkdir -p "$host/dev"
            ln -sf "$host/syslog" "$host/dev/log"
            [ -p "$host/pipe" ] || mkfifo "$host/pipe"
            cat "$host/pipe" &
            exec unshare --mount sh -ec '
                mount -t overlay overlay -o "lowerdir=$host/dev:/dev" /dev
                exec "$0" "$@" >"$host/pipe" 2>&1' "$mfsha" "$@"
            """;

    private static final ProcessSelector LOG_READER = new ProcessSelector.Named("cat");

    @Override
    protected Cluster startCluster() throws Exception {
        LabSpec spec = Cluster.spec();
        Path launcher = Files.writeString(
                directory.resolve("mfsha"),
                LAUNCHER.replace("PROGRAM", spec.agentProgram().toString()));
        Files.setPosixFilePermissions(launcher, PosixFilePermissions.fromString("rwxr-xr-x"));
        return Cluster.start(
                spec.withAgentProgram(launcher), prepared -> HostDisk.FileSystem.EXT4.assign(prepared.lab()));
    }

    private long agentPid(String node) throws IOException {
        return cluster.lab().processes(node, ProcessSelector.AGENT).getFirst().pid();
    }

    private void awaitHttp(String node, String path, int status) throws Exception {
        String script = "import sys, http.client as h; c = h.HTTPConnection(sys.argv[1], 9431, timeout=5);"
                + " c.request('GET', sys.argv[2]); print(c.getresponse().status)";
        String address = cluster.lab().host(node).address();
        Await.until(
                "the status " + status + " for " + path + " on " + node,
                Cluster.TIMEOUT,
                () -> cluster.on(node, "/usr/bin/python3", "-c", script, address, path)
                        .output()
                        .startsWith(Integer.toString(status)));
    }

    private void awaitChange(String name) throws Exception {
        Path mount = cluster.lab().mount("client1");
        Await.within("a change", Cluster.TIMEOUT, () -> Files.createDirectory(mount.resolve(name)));
    }

    @Test
    void standbyWithoutFreeInodesIsNotHotAndTakesOverWhenSomeAreFreed() throws Exception {
        Path filler = Files.createDirectory(cluster.lab().host(standby).var("filler"));
        // The loop also takes the inodes that the agent frees later, for example those of an old replica.
        String fill = "cd $0; i=0; while [ -d $0 ]; do true >$((i += 1)) || sleep 0.01; done 2>/dev/null";
        Process filling = new ProcessBuilder("sh", "-c", fill, filler.toString()).start();
        try {
            cluster.awaitNotReady("w1", standby, "no-resources", "df -i");
            awaitHttp(leader, "/redundant", 503);

            cluster.lab().cut(leader);
            Advice.forNode(cluster, standby, standby, "no-resources").mentions("df -i", "make room");
        } finally {
            filling.destroyForcibly().waitFor();
            Commands.run("rm", "-r", filler.toString());
        }

        assertThat(cluster.awaitLeaderAbove(epoch).node()).isEqualTo(standby);
        assertThat(cluster.log(standby)).doesNotContain("takeover failed");
    }

    @Test
    void standbyTakesOverWhileNeitherItsLogNorTheSystemLogIsRead() throws Exception {
        Path host = cluster.lab().host(standby).directory();
        var address = UnixDomainSocketAddress.of(host.resolve("syslog"));
        // Two connections fill a backlog of one.
        try (var _ = ServerSocketChannel.open(StandardProtocolFamily.UNIX).bind(address, 1);
                var _ = SocketChannel.open(address);
                var _ = SocketChannel.open(address)) {
            Files.setPosixFilePermissions(address.getPath(), PosixFilePermissions.fromString("rw-rw-rw-"));
            assertThat(cluster.lab().freeze(standby, LOG_READER)).isOne();
            String fill = "yes '' | LC_ALL=C dd bs=1 oflag=nonblock of=" + host.resolve("pipe");
            assertThat(cluster.on(standby, "sh", "-c", fill).output()).contains("temporarily unavailable");

            cluster.lab().cut(leader);

            assertThat(cluster.awaitLeaderAbove(epoch).node()).isEqualTo(standby);
            awaitChange("without-logs");
            cluster.awaitProblem("w1", "log-blocked", standby);
        } finally {
            cluster.lab().thaw(standby, LOG_READER);
        }
        cluster.awaitNoProblem("w1", "log-blocked");
    }

    @Test
    void allAgentsKeepWorkingWhileNoThreadCanBeStartedButStandbyIsNotHot() throws Exception {
        cluster.awaitStatus(leader, "the end of the recovery", status -> !status.recovering());
        try (var _ = new ThreadLimit(agentPid(leader));
                var _ = new ThreadLimit(agentPid(standby))) {
            // The other agents need a thread to save the witness's new incarnation number.
            cluster.stopAgent("w1");
            cluster.lab().start("w1");
            cluster.awaitNotReady("w1", standby, "no-resources", "threads");
            String flood = "import sys, socket; [socket.create_connection((sys.argv[1], 9431)) for _ in range(12)]";
            String address = cluster.lab().host(leader).address();
            assertThat(cluster.on("w1", "/usr/bin/python3", "-c", flood, address))
                    .returns(0, Commands.Result::exit);

            awaitHttp(leader, "/metrics", 200);
            awaitChange("without-threads");
        }

        cluster.awaitHot(standby);
        assertThat(cluster.leader()).returns(leader, AgentStatus::node).returns(epoch, AgentStatus::epoch);
        assertThat(cluster.log(leader) + cluster.log(standby)).doesNotContain("internal error");
    }

    @Test
    void stepDownAndStatusReportDamagedFileThatWouldBlockTheNextStart() throws Exception {
        Path file = Files.writeString(cluster.lab().host(standby).var("mfsha/skipped-entries"), "damaged");
        try {
            Advice.ofRefusal(cluster, standby, "step-down", "--agent-only").mentions(file.toString());
            Await.until(
                    "the problem on the witness",
                    Cluster.TIMEOUT.plusSeconds(65), // The check runs once a minute, and is then repeated.
                    () -> cluster.lab()
                            .agent("w1")
                            .poll()
                            .filter(status -> status.hasProblem("start-blocked", file.toString()))
                            .isPresent());
        } finally {
            Files.delete(file);
        }

        cluster.awaitNoProblem("w1", "start-blocked");
        assertThat(cluster.mfsha(standby, "step-down", "--agent-only")).returns(0, Commands.Result::exit);
    }
}
