package org.mfsha.lab.safeoperations;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.mfsha.lab.Host;
import org.mfsha.lab.LabSpec;
import org.mfsha.lab.MooseFs;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.fixture.SharedClusterTests;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.HostProcess;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.files.ChangelogReader;
import org.mfsha.moosefs.files.MetadataFile;
import org.mfsha.moosefs.wire.MasterProbe;
import org.mfsha.moosefs.wire.MooseVersion;
import org.mfsha.moosefs.wire.Packet;
import org.mfsha.moosefs.wire.PacketChannel;

/**
 * Tests that auxiliary services follow the leader: the MooseFS web monitor is moved by a hook, and a stock metalogger
 * reconnects by itself.
 */
@Tag("long")
class AuxiliaryServicesLabTest extends SharedClusterTests {
    private static final Path HOOK = Path.of(System.getProperty("mfsha.root", ""))
            .toAbsolutePath()
            .resolve("packaging")
            .resolve("hooks")
            .resolve("cgiserv");
    /** The monitor is mfsgui since MooseFS 4.57.7, and mfscgiserv in earlier versions. */
    private static final List<ProcessSelector> MONITORS =
            List.of(new ProcessSelector.Named("mfsgui"), new ProcessSelector.Named("mfscgiserv"));

    private static final ProcessSelector METALOGGER = new ProcessSelector.Named("mfsmetalogger");
    private static final String MONITOR_URL =
            "http://" + Cluster.VIRTUAL_IP + ":9425/mfs.cgi?sections=IN&masterhost=" + Cluster.VIRTUAL_IP;

    private static final long MAX_KEEPALIVE_BYTES = 1_000;

    /** {@code CLTOMA_MLOG_LIST}, whose reply has the version and the address of each metalogger. */
    private static final int MLOG_LIST = 522;

    @Override
    protected Cluster startCluster() throws Exception {
        LabSpec spec = Cluster.spec().withHosts(2, 1, 0, 1).withMetaloggers(1);
        return Cluster.start(
                spec.withAgentProgram(launcher(directory, spec.agentProgram())), AuxiliaryServicesLabTest::addHooks);
    }

    private static void addHooks(Cluster cluster) throws IOException {
        for (String candidate : cluster.candidates()) {
            Path hooks = cluster.lab().host(candidate).etc("mfsha.d");
            Files.createSymbolicLink(
                    Files.createDirectory(hooks.resolve("leader")).resolve("50-cgiserv"), HOOK);
            Files.createDirectory(hooks.resolve("before-switchover"));
            Files.createDirectory(hooks.resolve("redundancy"));
            script(
                    hooks.resolve("redundancy/10-note"),
                    "echo $1 in epoch $MFSHA_EPOCH >>" + redundancyLog(cluster, candidate));
        }
    }

    private static Path script(Path file, String text) throws IOException {
        Files.writeString(file, "#!/bin/sh\n" + text + "\n");
        return Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwxr-xr-x"));
    }

    private static Path redundancyLog(Cluster cluster, String candidate) throws IOException {
        return cluster.lab().host(candidate).logDirectory().resolve("redundancy.log");
    }

    /**
     * Writes a launcher script that gives each host its own /var/lib/mfs, where the monitor stores its lock file. The
     * script also overlays the MooseFS version under test onto /usr, because hooks do not inherit the agent's
     * environment. On a host that has the file {@code etc/cgiserv-at-boot}, it starts the monitor before the agent, as
     * systemd does after the packages have been installed.
     */
    private static Path launcher(Path directory, Path mfsha) throws IOException {
        return script(directory.resolve("mfsha"), """
                for last; do :; done
                export etc="${last%%/*}" hook='%s' moosefs='%s'
                if [ "$1" != run ]; then exec '%s' "$@"; fi
                install -d -o mfs "$etc/../var/cgiserv"
                exec unshare --mount sh -ec '
                    mount --bind "$etc/../var/cgiserv" /var/lib/mfs
                    if [ "$moosefs" != / ]; then
                        for part in usr/sbin usr/share; do
                            mount -t overlay overlay -o "lowerdir=$moosefs/$part:/$part" /$part
                        done
                    fi
                    if [ -e "$etc/cgiserv-at-boot" ]; then "$hook" start && rm "$etc/cgiserv-at-boot"; fi
                    exec "$0" "$@"' '%s' "$@"
                """.formatted(
                        HOOK, MooseFs.selected().root(), mfsha, mfsha));
    }

    /** MooseFS's web page counts a metalogger of another version as an abnormal server. */
    @Test
    void standbyIsListedAsMetaloggerWithVersionOfMaster() throws Exception {
        var master = new InetSocketAddress(
                Cluster.VIRTUAL_IP, cluster.lab().spec().ports().clients());
        cluster.awaitHot(standby);

        cluster.lab().host("client1").namespace().call(() -> {
            try (MasterProbe probe = MasterProbe.connect(master, Cluster.TIMEOUT);
                    PacketChannel page = PacketChannel.connect(master, Cluster.TIMEOUT, 1_024)) {
                page.send(Packet.empty(MLOG_LIST));
                ByteBuffer listed = ByteBuffer.wrap(
                        page.expect(MLOG_LIST + 1, Cluster.TIMEOUT).payload());
                List<MooseVersion> versions = new ArrayList<>();
                for (int offset = 0; offset < listed.limit(); offset += 8) {
                    versions.add(MooseVersion.ofWire(listed.getInt(offset)));
                }
                return assertThat(versions).containsOnly(probe.version());
            }
        });
    }

    @Test
    void monitorAndStockMetaloggerFollowNewLeaderAfterHostFailure() throws Exception {
        awaitMonitorOn(leader);
        createDirectories("before");

        cluster.lab().powerOff(leader);
        long newEpoch = cluster.awaitLeaderAbove(epoch).epoch();
        awaitMonitorOn(standby);
        createDirectories("after");

        Path atBoot = Files.createFile(cluster.lab().host(leader).etc("cgiserv-at-boot"));
        cluster.lab().powerOn(leader);
        cluster.awaitHot(leader);
        assertThat(atBoot)
                .as("marker file, which is removed once the rebooted host has started its own monitor")
                .doesNotExist();
        awaitMonitorOn(standby);
        Await.until(
                "the redundancy hook to report the new standby",
                Cluster.TIMEOUT,
                () -> Files.exists(redundancyLog(cluster, standby))
                        && Files.readString(redundancyLog(cluster, standby))
                                .endsWith("restored in epoch " + newEpoch + "\n"));
        for (String candidate : cluster.candidates()) {
            cluster.awaitNoProblem(candidate, "hook-failed");
            cluster.awaitNoProblem(candidate, "hook-failed");
        }

        assertThat(stopMetaloggerAndReadEntries()).anyMatch(entry -> entry.contains("after-20"));
    }

    /**
     * Waits until a client can fetch the monitor's page from the virtual IP and the monitor runs only on the given
     * host.
     */
    private void awaitMonitorOn(String host) throws Exception {
        String version = MooseFs.selected().version().toString();
        String fetch = "import sys, urllib.request as r; print(r.urlopen(sys.argv[1], timeout=15).read().decode())";
        Await.until(
                "the monitor's page at the virtual IP, served by " + host + " only",
                Cluster.TIMEOUT,
                () -> cluster.on("client1", "/usr/bin/python3", "-c", fetch, MONITOR_URL)
                                .output()
                                .contains(version)
                        && hostsRunningMonitor().equals(List.of(host)));
    }

    /** Returns the number of bytes that a process has read from files and sockets; see proc_pid_io(5). */
    private static long bytesRead(long pid) throws IOException {
        return Files.readAllLines(Path.of("/proc", Long.toString(pid), "io")).stream()
                .filter(line -> line.startsWith("rchar: "))
                .mapToLong(line -> Long.parseLong(line.substring(7)))
                .sum();
    }

    private List<String> hostsRunningMonitor() throws IOException {
        List<String> hosts = new ArrayList<>();
        for (String candidate : cluster.candidates()) {
            for (ProcessSelector monitor : MONITORS) {
                if (!cluster.lab().processes(candidate, monitor).isEmpty()) {
                    hosts.add(candidate);
                }
            }
        }
        return hosts;
    }

    private void createDirectories(String name) throws Exception {
        Path mount = cluster.lab().mount("client1");
        assertThat(cluster.on("client1", "sh", "-c", "cd " + mount + " && mkdir $(seq -f " + name + "-%g 20)"))
                .returns(0, result -> result.exit());
    }

    /**
     * Waits until the metalogger receives changelog entries again, stops it so that it flushes its files, and returns
     * the entries that could be restored from them. The metalogger may have downloaded the whole metadata again after
     * the takeover, because the new master does not have the earlier entries in memory.
     */
    private List<String> stopMetaloggerAndReadEntries() throws Exception {
        Host host = cluster.lab().host("ml1");
        List<HostProcess> running = cluster.lab().processes("ml1", METALOGGER);
        long bytesBefore = bytesRead(running.getFirst().pid());
        Path probeFile = cluster.lab().mount("client1").resolve("change");
        Await.until("the metalogger to receive changelog entries", Cluster.TIMEOUT, () -> {
            Files.delete(Files.createFile(probeFile));
            return bytesRead(running.getFirst().pid()) > bytesBefore + MAX_KEEPALIVE_BYTES;
        });
        cluster.on("ml1", "kill", Long.toString(running.getFirst().pid()));
        Await.until(
                "the metalogger to exit",
                Cluster.TIMEOUT,
                () -> cluster.lab().processes("ml1", METALOGGER).isEmpty());

        Path files = host.var("mfs");
        NavigableMap<Long, String> entries = new TreeMap<>();
        try (var logs = Files.newDirectoryStream(files, "changelog_ml*.mfs")) {
            for (Path file : logs) {
                read(file, entries);
            }
        }
        long first = MetadataFile.open(files.resolve("metadata_ml.mfs.back")).version();
        NavigableMap<Long, String> needed = entries.tailMap(first, true);
        assertThat(needed.firstKey())
                .as("version of the first entry after the metalogger's checkpoint")
                .isEqualTo(first);
        assertThat(needed.lastKey() - first + 1)
                .as("size of the version range, which must have no gaps")
                .isEqualTo(needed.size());
        return List.copyOf(needed.values());
    }

    private static void read(Path file, NavigableMap<Long, String> entries) throws IOException {
        try (ChangelogReader lines = ChangelogReader.open(file)) {
            for (Optional<ChangelogEntry> line = lines.next(); line.isPresent(); line = lines.next()) {
                entries.put(line.get().version(), line.get().text());
            }
        }
    }

    @Test
    void hookCanVetoSwitchoverAndCallerReceivesReason() throws Exception {
        awaitMonitorOn(leader);
        Path hook = script(
                cluster.lab().host(leader).etc("mfsha.d").resolve("before-switchover/10-backup"),
                "sleep 4; echo \"a backup is running on $MFSHA_NODE\"; exit 1");

        // The standby forwards the request to the leader, and must not time out while the hook runs.
        assertThatThrownBy(() -> cluster.lab().agent(standby).switchover(Optional.empty()))
                .hasMessageContaining("a backup is running on " + leader);
        assertThat(cluster.leader()).returns(epoch, AgentStatus::epoch);

        Files.delete(hook);
        cluster.lab().agent(standby).switchover(Optional.empty());
        awaitMonitorOn(standby);
    }

    @Test
    void stopsMonitorBeforeAgentExitsOnCleanShutdown() throws Exception {
        awaitMonitorOn(leader);
        long agent = cluster.lab()
                .processes(leader, ProcessSelector.AGENT)
                .getFirst()
                .pid();
        cluster.on(leader, "kill", Long.toString(agent));

        Await.until(
                "the agent to exit",
                Cluster.TIMEOUT,
                () -> cluster.lab().processes(leader, ProcessSelector.AGENT).isEmpty());
        assertThat(hostsRunningMonitor()).doesNotContain(leader);
        awaitMonitorOn(standby);
    }
}
