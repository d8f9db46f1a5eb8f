package org.mfsha.cli.doctor;

import java.net.Inet4Address;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.mfsha.linux.net.Listeners.Bound;
import org.mfsha.linux.net.Listeners.Listener;
import org.mfsha.moosefs.config.MasterConfigFile;
import org.mfsha.moosefs.config.MasterPorts;
import org.mfsha.moosefs.wire.ChunkserverList;
import org.mfsha.moosefs.wire.ChunkserverList.Chunkserver;
import org.mfsha.moosefs.wire.ChunkserverList.Disks;
import org.mfsha.moosefs.wire.ClientList;
import org.mfsha.moosefs.wire.ClientList.Client;
import org.mfsha.moosefs.wire.MasterInfo;
import org.mfsha.moosefs.wire.MooseVersion;
import org.mfsha.node.checks.AddressSyntax;
import org.mfsha.node.checks.Assignment;
import org.mfsha.node.checks.Check;
import org.mfsha.node.checks.EmergencySavesCheck;
import org.mfsha.node.checks.FailoverManagerCheck;
import org.mfsha.node.checks.KernelCheck;
import org.mfsha.node.checks.KernelFeature;
import org.mfsha.node.checks.MasterConfigCheck;
import org.mfsha.node.checks.MovingAddressCheck;
import org.mfsha.node.checks.NameResolutionCheck;
import org.mfsha.node.checks.StrandedPeersCheck;
import org.mfsha.node.checks.VersionsCheck;
import org.mfsha.node.installation.InterposerProbe;
import org.mfsha.node.installation.MemoryRequirement;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.Scope;
import org.mfsha.node.status.Status;
import org.mfsha.node.status.StatusExamples;
import org.mfsha.node.status.TakeoverRecord;

/** Provides examples of all findings that the doctor can report, by running its checks on deliberately bad inputs. */
public final class FindingExamples {
    private static final long GIB = 1L << 30;
    private static final Path MFS = Path.of("/var/lib/mfs");
    private static final Path DATA_PATH = Path.of("/var/lib/mfsha");
    private static final Path CFG = Path.of("/etc/mfs/mfsmaster.cfg");
    private static final Path CHUNKSERVER = Path.of("/etc/mfs/mfschunkserver.cfg");
    private static final Inet4Address VIRTUAL_IP = Inet4Address.ofLiteral("10.77.0.100");
    private static final Inet4Address NODE_ADDRESS = Inet4Address.ofLiteral("10.77.0.11");
    private static final MooseVersion OLD = new MooseVersion(3, 0, 117);
    private static final MooseVersion NEW = new MooseVersion(4, 57, 5);

    private FindingExamples() {}

    /** Returns the examples of the findings that only the doctor reports; problems.md describes the others. */
    public static List<Problem> ofDoctor() {
        return DoctorReport.of(checks()).findings().stream()
                .filter(finding -> finding.id().scope() == Scope.DOCTOR)
                .distinct()
                .toList();
    }

    static List<Check> checks() {
        Instant now = Instant.parse("2026-12-17T09:30:30Z");
        return List.of(
                new AgentCheck(Optional.empty(), "", true),
                new AgentCheck(Optional.empty(), "clocks, keys and settings of the other nodes", false),
                new AgentCheck(Optional.of(leaderless(3)), "", true),
                new AgentCheck(Optional.of(leaderless(0)), "", true),
                new AgentCheck(Optional.of(afterColdStart()), "", true),
                new KeyCheck("", false, "could not read /etc/mfs/mfsha.key"),
                new FormatCheck(DATA_PATH + " has format 2, but this release reads only format 1"),
                new VoterStateCheck(DATA_PATH, "tmpfs"),
                new BootAddressCheck(
                        VIRTUAL_IP,
                        List.of(new Assignment(
                                AddressSyntax.IFUPDOWN,
                                Path.of("/etc/network/interfaces"),
                                List.of(2),
                                true,
                                Optional.empty()))),
                new FailoverManagerCheck(List.of(
                        new FailoverManagerCheck.Owner("keepalived", VIRTUAL_IP, "/etc/keepalived/keepalived.conf"))),
                BootMountCheckTest.check("mfsmount /mnt/mfs fuse _netdev 0 0", "app.service"),
                new CopiesCheck(1_200, 30),
                SilenceCheck.of("no-leader"),
                new DataPathCheck(DATA_PATH, true),
                new DiskCheck(DATA_PATH, 5 * GIB, 2 * GIB),
                ContainerExportsCheckTest.check("10.77.0.0/24"),
                new EmergencySavesCheck(List.of(Path.of("/tmp/metadata.mfs.emergency"))),
                new ExportsCheck(Path.of("/etc/mfs/mfsexports.cfg"), 0),
                new ChunkserverConfigCheck(
                        CHUNKSERVER,
                        Optional.empty(),
                        "10.77.0.11",
                        Optional.of(NODE_ADDRESS),
                        Optional.of(VIRTUAL_IP),
                        false,
                        true,
                        Optional.empty()),
                new ExistingMetadataCheck(MFS, false, true, true, false, now),
                new ExistingMetadataCheck(MFS, false, true, false, false, now),
                new ExistingMetadataCheck(MFS, true, false, true, false, now),
                new ClockCheck("kvm-clock"),
                new MasterWarningsCheck("/etc/mfs/mfsexports.cfg", List.of("mfsexports.cfg, line 3: unknown option")),
                new LocalUsersCheck(List.of("the user alice can modify /srv"), true),
                new InterposerCheck(Optional.of(new InterposerProbe.Failure("CAUSE", "REMEDY"))),
                new ContainerCheck(Optional.of(Path.of("/sys/fs/cgroup/cpu.max"))),
                new KernelCheck(new TreeMap<>(Stream.of(KernelFeature.values())
                        .collect(Collectors.toMap(feature -> feature, _ -> "REASON")))),
                new MasterConfigCheck(CFG, MasterPorts.DEFAULT, NODE_ADDRESS, Optional.empty(), "Permission denied"),
                new MasterConfigCheck(
                        CFG,
                        MasterPorts.DEFAULT,
                        NODE_ADDRESS,
                        Optional.of(
                                MasterConfigFile.parse("MATOCL_LISTEN_PORT = 9521\nMATOML_LISTEN_HOST = 127.0.0.1\n")),
                        ""),
                new MemoryCheck(new MemoryRequirement(2 * GIB, GIB), true),
                new MemoryCheck(new MemoryRequirement(2 * GIB, 2 * GIB), false),
                new NameResolutionCheck(Optional.empty(), VIRTUAL_IP),
                new NameResolutionCheck(Optional.of(NODE_ADDRESS), VIRTUAL_IP),
                new PortsCheck(
                        List.of(new Listener(9430, 5, "java"), new Listener(9421, 77, "mfsmaster")),
                        9430,
                        OptionalLong.empty()),
                serving(
                        List.of(new Chunkserver("10.77.0.31", 9422, NEW, false, false, Disks.REGULAR)),
                        List.of(),
                        true),
                serving(
                        List.of(new Chunkserver("10.77.0.31", 9422, OLD, true, false, Disks.REGULAR)),
                        List.of(),
                        false),
                serving(
                        List.of(new Chunkserver(
                                "10.77.0.31", 9422, new MooseVersion(4, 59, 2), true, false, Disks.REGULAR)),
                        List.of(),
                        false),
                serving(List.of(), List.of(new Client(1, "10.77.0.41", OLD, "/mnt", "/", false)), false),
                new ChunkserverAccessCheck(serving(List.of(), List.of(), false), List.of("10.77.0.31:9422")),
                new MovingPeersCheck(
                        serving(List.of(), List.of(new Client(1, "10.0.0.100", NEW, "/mnt", "/", false)), false),
                        List.of(Inet4Address.ofLiteral("10.0.0.100"))),
                new MovingAddressCheck(
                        List.of(
                                new MovingAddressCheck.Setting(CHUNKSERVER, 7, "CSSERV_LISTEN_HOST"),
                                new MovingAddressCheck.Setting(CHUNKSERVER, 8, "BIND_HOST"),
                                new MovingAddressCheck.Setting(Path.of("/etc/mfs/mfsipmap.cfg"), 3, "")),
                        List.of(new Bound("UDP", VIRTUAL_IP, new Listener(5405, 812, "corosync"))),
                        List.of()),
                new MovingAddressCheck(
                        List.of(),
                        List.of(new Bound("TCP", VIRTUAL_IP, new Listener(9422, 640, "mfschunkserver"))),
                        List.of()),
                new MovingAddressCheck(List.of(), List.of(), List.of("10.77.0.100:9422")),
                new SourceAddressCheck(List.of("10.77.0.99")),
                new StrandedPeersCheck(
                        List.of("client 127.0.0.1 connects to 127.0.0.1"), Inet4Address.ofLiteral("10.0.0.100")),
                new UnitsCheck(Optional.of("moosefs-master"), true, "mfsha", true, false),
                VersionsCheck.ofHost("m1", "version: 5.0.1-1 ; build: 1"),
                new VersionsCheck(Optional.of("m1"), Map.of("m1", NEW), Map.of("m1", NEW, "m2", OLD), Map.of()),
                new VersionsCheck(
                        Optional.of("m1"), Map.of("m1", OLD, "m2", NEW), Map.of("m1", OLD, "m2", NEW), Map.of()));
    }

    private static Status leaderless(long epoch) {
        return StatusExamples.of(
                "m1", Optional.empty(), "`mfsha status` shows the reason", epoch, List.of(), List.of());
    }

    /** The takeover is in the future, because the finding expires. */
    private static Status afterColdStart() {
        var takeover = new TakeoverRecord(
                2,
                "m1",
                Optional.empty(),
                TakeoverRecord.COLD_START,
                Instant.parse("2100-01-01T00:00:00Z"),
                Optional.empty(),
                List.of(),
                List.of(),
                0,
                false,
                Optional.empty(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty());
        return StatusExamples.of("m1", Optional.of("m1"), "", 2, List.of(), List.of())
                .withLastTakeover(Optional.of(takeover));
    }

    private static ServingCheck serving(List<Chunkserver> servers, List<Client> clients, boolean degraded) {
        return new ServingCheck(
                new MasterInfo(NEW, 7, degraded), new ChunkserverList(servers), new ClientList(clients));
    }
}
