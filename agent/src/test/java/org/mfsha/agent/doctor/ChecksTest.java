package org.mfsha.agent.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.agent.config.Problem;
import org.mfsha.agent.master.MemoryNeed;
import org.mfsha.linux.net.Listeners.Listener;
import org.mfsha.linux.net.TcpConnections.Connection;
import org.mfsha.moosefs.config.MasterPorts;
import org.mfsha.moosefs.wire.ChunkserverList;
import org.mfsha.moosefs.wire.ChunkserverList.Chunkserver;
import org.mfsha.moosefs.wire.ClientList;
import org.mfsha.moosefs.wire.ClientList.Client;
import org.mfsha.moosefs.wire.MasterInfo;
import org.mfsha.moosefs.wire.MooseVersion;

/** Facts in, findings out. */
final class ChecksTest {
    private static final long GIB = 1L << 30;
    private static final Inet4Address SHARED = Inet4Address.ofLiteral("10.77.0.100");

    private static Finding only(Check check) {
        assertThat(check.findings()).hasSize(1);
        return check.findings().getFirst();
    }

    /** But for checks that have no words of their own. */
    @Test
    void theReferenceHasWhatEveryCheckMayFind() throws IOException {
        List<String> wordless = List.of("ConfigurationCheck", "KeyCheck", "OldestClientCheck", "Unseen");
        Path sources = Path.of(System.getProperty("mfsha.root"), "agent/src/main/java/org/mfsha/agent/doctor");
        try (Stream<Path> files = Files.list(sources)) {
            for (Path file : files.toList()) {
                String name = file.getFileName().toString().replace(".java", "");
                if (Files.readString(file).contains("implements Check {") && !wordless.contains(name)) {
                    assertThat(EveryFinding.checks())
                            .filteredOn(
                                    check -> check.getClass().getSimpleName().equals(name))
                            .as(name)
                            .isNotEmpty()
                            .allSatisfy(check -> assertThat(check.findings()).isNotEmpty());
                }
            }
        }
    }

    @Nested
    final class Configuration {
        private static final Path FILE = Path.of("/etc/mfs/mfsha.cfg");

        @Test
        void whatCannotSurviveALossIsCriticalWhatIsOddIsNot() {
            var grave = new Problem(FILE, 7, "with 2 voter(s) no failure is survived", "add a witness", true);
            var odd = new Problem(FILE, 0, "4 voters survive no more failures than 3", "add a witness", false);
            assertThat(new ConfigurationCheck(List.of(grave, odd), "").findings())
                    .extracting(Finding::severity)
                    .containsExactly(Severity.CRITICAL, Severity.WARNING);
            assertThat(new ConfigurationCheck(List.of(grave), "").findings())
                    .extracting(Finding::sentence)
                    .as("as the agent's status has it")
                    .containsExactly(grave.toString());
        }
    }

    @Nested
    final class Kernel {
        @Test
        void aKernelThatHoldsReadsAndBindsOwnAddressesOnlyIsFine() {
            assertThat(new KernelCheck(false, Optional.empty(), Optional.empty(), Optional.empty(), Optional.empty())
                            .findings())
                    .isEmpty();
        }

        @Test
        void missingProxySupportIsAWarningBecauseTheNodeCanStillTakeOver() {
            var check =
                    new KernelCheck(false, Optional.empty(), Optional.empty(), Optional.of("tproxy"), Optional.empty());

            assertThat(check.findings()).singleElement().satisfies(finding -> {
                assertThat(finding.severity()).isEqualTo(Severity.WARNING);
                assertThat(finding.sentence()).contains("CONFIG_NFT_TPROXY");
            });
        }

        @Test
        void eachDefectIsToldWithItsCure() {
            assertThat(new KernelCheck(
                                    true,
                                    Optional.of("fanotify_init: Function not implemented"),
                                    Optional.of("syntax error"),
                                    Optional.empty(),
                                    Optional.of("SOCK_DESTROY"))
                            .findings())
                    .allMatch(finding -> finding.severity() == Severity.CRITICAL)
                    .extracting(Finding::sentence)
                    .satisfiesExactly(
                            bind -> assertThat(bind).contains("sysctl -w net.ipv4.ip_nonlocal_bind=0"),
                            gate -> assertThat(gate).contains("fanotify_init", "CONFIG_FANOTIFY_ACCESS_PERMISSIONS"),
                            filter -> assertThat(filter).contains("syntax error", "nftables 1.0.3"),
                            reset -> assertThat(reset).contains("SOCK_DESTROY", "CONFIG_INET_DIAG_DESTROY"));
        }
    }

    @Nested
    final class Votes {
        @Test
        void votesThatARebootForgetsAreCritical() {
            Path dataPath = Path.of("/run/mfsha");
            assertThat(only(new BallotCheck(dataPath, "tmpfs")).severity()).isEqualTo(Severity.CRITICAL);
            assertThat(new BallotCheck(dataPath, "ext4").findings()).isEmpty();
        }

        @Test
        void theFileSystemIsThatOfTheDirectoryWhereADataPathWillBeMade() throws IOException {
            assertThat(BallotCheck.of(Path.of("/proc/missing/mfsha")).fileSystem())
                    .isEqualTo("proc");
        }
    }

    @Nested
    final class Privacy {
        @Test
        void aDataPathThatOthersEnterIsTold(@TempDir Path dataPath) throws IOException {
            Files.setPosixFilePermissions(dataPath, PosixFilePermissions.fromString("rwxr-x---"));
            assertThat(DataPathCheck.of(dataPath).findings()).isEmpty();
            assertThat(DataPathCheck.of(dataPath.resolve("missing")).findings()).isEmpty();

            Files.setPosixFilePermissions(dataPath, PosixFilePermissions.fromString("rwxr-x--x"));
            assertThat(only(DataPathCheck.of(dataPath)).mend()).isEqualTo("chmod o= " + dataPath);
        }
    }

    @Nested
    final class Ports {
        private static final Listener MASTER = new Listener(9421, 77, "mfsmaster");

        @Test
        void theMasterThatIsToBeAdoptedHasItsPortsByRight() {
            assertThat(new PortsCheck(List.of(MASTER), 9430, OptionalLong.of(77)).findings())
                    .isEmpty();
        }

        @Test
        void anyOtherMasterIsNamed() {
            Finding finding = only(new PortsCheck(List.of(MASTER), 9430, OptionalLong.empty()));
            assertThat(finding.what()).contains("9421", "mfsmaster 77");
            assertThat(finding.mend()).contains("systemctl mask --now moosefs-master");
        }

        @Test
        void somebodyOnTheAgentsPortIsNamedWithIt() {
            Listener other = new Listener(9430, 5, "java");
            assertThat(only(new PortsCheck(List.of(other), 9430, OptionalLong.empty()))
                            .what())
                    .isEqualTo("port 9430 is taken by java 5");
        }
    }

    @Nested
    final class Versions {
        private static final MooseVersion OLD = new MooseVersion(3, 0, 117);
        private static final MooseVersion NEW = new MooseVersion(4, 57, 5);

        private VersionsCheck running(Map<String, MooseVersion> running) {
            return new VersionsCheck(Optional.of("m1"), running, running);
        }

        @Test
        void theSameVersionEverywhereIsFine() {
            VersionsCheck check = running(Map.of("m1", NEW, "m2", NEW));
            assertThat(check.findings()).isEmpty();
            assertThat(check.subject()).isEqualTo("MooseFS 4.57.5");
        }

        @Test
        void oneThatIsOlderThanTheLeadersIsCritical() {
            Finding finding = only(running(Map.of("m1", NEW, "m2", OLD)));
            assertThat(finding.severity()).isEqualTo(Severity.CRITICAL);
            assertThat(finding.what()).isEqualTo("MooseFS on m2 is older than the 4.57.5 of m1, which leads");
        }

        @Test
        void anOlderProgramOnDiskIsToldWhileANewerOneStillRuns() {
            Finding finding = only(
                    new VersionsCheck(Optional.of("m1"), Map.of("m1", NEW, "m2", NEW), Map.of("m1", NEW, "m2", OLD)));
            assertThat(finding.severity()).isEqualTo(Severity.CRITICAL);
        }

        @Test
        void anUpgradeGoesOnWithTheOtherStandbysAndEndsWithASwitchover() {
            assertThat(only(running(Map.of("m1", OLD, "m2", NEW, "m3", OLD))).mend())
                    .isEqualTo("install 4.57.5 on m3 next");
            assertThat(only(running(Map.of("m1", OLD, "m2", NEW, "m3", NEW))).mend())
                    .isEqualTo("next: `mfsha switchover m2`, then install 4.57.5 on m1");
        }

        @Test
        void aVersionNobodyTriedIsTold() {
            Finding finding = only(VersionsCheck.ofHost("m1", "version: 5.0.1-1 ; build: 1"));
            assertThat(finding.severity()).isEqualTo(Severity.NOTE);
            assertThat(finding.what()).contains("5.0.1");
        }
    }

    @Nested
    final class Serving {
        private static final MooseVersion VERSION = new MooseVersion(4, 59, 2);

        private ServingCheck check(MasterInfo master, boolean connected) {
            Chunkserver server = new Chunkserver("10.77.0.31", VERSION, connected, false);
            return new ServingCheck(master, new ChunkserverList(List.of(server)), 0, new ClientList(List.of()));
        }

        @Test
        void aMasterThatIsAsNewAsItsChunkserversIsFine() {
            var check = check(new MasterInfo(VERSION, 7, false), true);
            assertThat(check.findings()).isEmpty();
            assertThat(check.subject()).isEqualTo("1 of 1 chunkservers");
        }

        @Test
        void chunkserversThatAreAwayAreNamed() {
            assertThat(only(check(new MasterInfo(VERSION, 7, false), false)).what())
                    .endsWith("not connected: 10.77.0.31");
        }

        @Test
        void oneThatLetsEverybodyWaitWhileItSavesIsTold() {
            assertThat(only(check(new MasterInfo(VERSION, 7, true), true)).what())
                    .contains("could not save its metadata in the background");
        }

        @Test
        void chunksWithOneCopyAreAReasonToWait() {
            var master = new MasterInfo(VERSION, 7, false);
            assertThat(only(new ServingCheck(master, new ChunkserverList(List.of()), 3, new ClientList(List.of())))
                            .what())
                    .startsWith("3 chunks");
        }

        @Test
        void olderChunkserversAreNextInAnUpgradeAndThenClients() {
            var master = new MasterInfo(new MooseVersion(4, 60, 0), 7, false);
            var clients = new ClientList(List.of(
                    new Client("10.77.0.41", new MooseVersion(3, 0, 117)),
                    new Client("10.77.0.41", new MooseVersion(3, 0, 117)),
                    new Client("10.77.0.42", master.version())));
            var older = new ChunkserverList(List.of(new Chunkserver("10.77.0.31", VERSION, true, false)));
            var same = new ChunkserverList(List.of(new Chunkserver("10.77.0.31", master.version(), true, false)));

            assertThat(only(new ServingCheck(master, older, 0, clients)).what())
                    .isEqualTo("chunkservers are older than the mfsmaster 4.60.0: 10.77.0.31 (4.59.2)");
            assertThat(only(new ServingCheck(master, same, 0, clients)).what())
                    .isEqualTo("clients are older than the mfsmaster 4.60.0: 10.77.0.41 (3.0.117)");
        }

        @Test
        void oneThatIsOlderThanAChunkserverIsTold() {
            MooseVersion older = new MooseVersion(4, 57, 5);
            assertThat(only(check(new MasterInfo(older, 7, false), true)).what())
                    .contains("4.57.5: 10.77.0.31 (4.59.2)");
        }
    }

    @Nested
    final class NamesOfTheMaster {
        @Test
        void itMustResolveToTheSharedAddress() {
            assertThat(new NameCheck(Optional.of(SHARED), SHARED).findings()).isEmpty();
            assertThat(only(new NameCheck(Optional.empty(), SHARED)).mend())
                    .contains("echo '10.77.0.100 mfsmaster' >>/etc/hosts");
            assertThat(only(new NameCheck(Optional.of(Inet4Address.ofLiteral("10.77.0.11")), SHARED))
                            .what())
                    .contains("10.77.0.11", "10.77.0.100");
        }

        @Test
        void aChunkserverThatWasToldTheOldAddressIsLostAtATakeover() {
            var check = new FollowerCheck(
                    Path.of("/etc/mfs/mfschunkserver.cfg"),
                    Optional.of("1"),
                    "10.77.0.11",
                    Optional.of(Inet4Address.ofLiteral("10.77.0.11")),
                    Optional.of(SHARED),
                    true);
            assertThat(only(check).severity()).isEqualTo(Severity.CRITICAL);
            assertThat(only(check).sentence()).contains("MASTER_HOST = 10.77.0.11", "mfschunkserver reload");
        }

        @Test
        void theDefaultReconnectionDelayIsTooLong() {
            var check = new FollowerCheck(
                    Path.of("/etc/mfs/mfschunkserver.cfg"),
                    Optional.empty(),
                    "mfsmaster",
                    Optional.of(SHARED),
                    Optional.of(SHARED),
                    true);
            assertThat(only(check).sentence()).contains("5 seconds", "MASTER_RECONNECTION_DELAY = 1");
        }
    }

    @Nested
    final class Room {
        private DiskCheck disk(long free, long metadata, long archive) {
            return new DiskCheck(Path.of("/var/lib/mfsha"), free, metadata, archive, 20 * GIB);
        }

        @Test
        void metadataMustFitThreeTimesAndTheArchiveBesideIt() {
            assertThat(disk(30 * GIB, 2 * GIB, 0).findings()).isEmpty();
            assertThat(only(disk(20 * GIB, 2 * GIB, 0)).severity()).isEqualTo(Severity.WARNING);
            assertThat(only(disk(20 * GIB, 2 * GIB, 0)).mend()).contains("ARCHIVE_MAX_SIZE = 6.9GiB");
            assertThat(disk(20 * GIB, 2 * GIB, 10 * GIB).findings()).isEmpty();
            assertThat(only(disk(5 * GIB, 2 * GIB, 20 * GIB)).severity()).isEqualTo(Severity.CRITICAL);
        }

        @Test
        void aSecondMasterMustFitIntoMemory() {
            assertThat(new MemoryCheck(new MemoryNeed(4 * GIB, 5 * GIB), false).findings())
                    .isEmpty();
            assertThat(only(new MemoryCheck(new MemoryNeed(GIB, GIB), false)).severity())
                    .isEqualTo(Severity.WARNING);
            assertThat(only(new MemoryCheck(new MemoryNeed(2 * GIB, GIB), false))
                            .what())
                    .isEqualTo("a second mfsmaster needs 2.0 GiB of memory, only 1.0 GiB are available");
        }

        @Test
        void theKernelShouldLetALargeMasterSaveInTheBackground(@TempDir Path proc) throws IOException {
            Files.writeString(proc.resolve("meminfo"), "MemTotal: 4194304 kB\n"); // 4 GiB
            Path setting = Files.createDirectories(proc.resolve("sys/vm")).resolve("overcommit_memory");
            var large = new MemoryNeed(3 * GIB, 4 * GIB);
            Files.writeString(setting, "0\n");

            assertThat(only(MemoryCheck.of(large, proc)).mend()).contains("vm.overcommit_memory=1");
            assertThat(MemoryCheck.of(new MemoryNeed(GIB, 2 * GIB), proc).findings())
                    .isEmpty();
            Files.writeString(setting, "1\n");
            assertThat(MemoryCheck.of(large, proc).findings()).isEmpty();
        }
    }

    @Nested
    final class StrandedPeers {
        private static Connection connection(String local, int port, String remote) {
            return new Connection(new InetSocketAddress(local, port), new InetSocketAddress(remote, 40_000));
        }

        @Test
        void listsClientsAndChunkserversThatUseAnotherAddress() {
            var check = StrandedPeersCheck.of(
                    List.of(
                            connection("10.0.0.100", 9421, "10.0.0.7"),
                            connection("127.0.0.1", 9421, "127.0.0.1"),
                            connection("127.0.0.1", 9421, "127.0.0.1"),
                            connection("10.0.0.1", 9420, "10.0.0.8"),
                            connection("10.0.0.1", 22, "10.0.0.9")),
                    MasterPorts.USUAL,
                    Inet4Address.ofLiteral("10.0.0.100"));

            assertThat(check.peers())
                    .containsExactly(
                            "chunkserver 10.0.0.8 connects to 10.0.0.1",
                            "client 127.0.0.1 connects to 127.0.0.1 (2 times)");
        }
    }

    @Nested
    final class Boot {
        @TempDir
        private Path root;

        @Test
        void aSharedAddressThatTheHostTakesByItselfIsTold() throws Exception {
            Path file = Files.createDirectories(root.resolve("etc/network")).resolve("interfaces");
            Files.writeString(file, "# was 10.77.0.100\nauto eth0\n  address 110.77.0.100/24\n");
            assertThat(BootAddressCheck.in(root, SHARED).findings()).isEmpty();

            Files.writeString(file, "auto eth0\n  address 10.77.0.100/24\n");
            assertThat(only(BootAddressCheck.in(root, SHARED)).what()).startsWith(file.toString());
        }
    }

    @Nested
    final class Units {
        private static final Path CONFIGURATION = Path.of("/etc/mfs/mfsha.cfg");
        private static final Path MASTER_CFG = Path.of("/etc/mfs/mfsmaster.cfg");
        private static final Path DATA_PATH = Path.of("/var/lib/mfsha");

        @TempDir
        private Path root;

        private void link(String link, String target) throws Exception {
            Path path = root.resolve(link);
            Files.createDirectories(path.getParent());
            Files.createSymbolicLink(path, Path.of(target));
        }

        private UnitsCheck usual() throws Exception {
            return UnitsCheck.in(root, CONFIGURATION, MASTER_CFG, DATA_PATH);
        }

        @Test
        void thePackageHoldsTheMasterBackForGoodOnlyWithTheUsualDataPath() throws Exception {
            link("etc/systemd/system/multi-user.target.wants/moosefs-master.service", "somewhere");
            link("etc/systemd/system/moosefs-master.service.d/mfsha.conf", ".");

            assertThat(usual().findings()).isEmpty();
            assertThat(only(UnitsCheck.in(root, CONFIGURATION, MASTER_CFG, Path.of("/srv/mfsha")))
                            .sentence())
                    .contains("once mfsha is disabled", "systemctl mask moosefs-master ");
        }

        @Test
        void anInstanceOfTheMakersUnitCountsForItsOwnFileSystemOnly() throws Exception {
            link("etc/systemd/system/multi-user.target.wants/moosefs-master@b.service", "somewhere");

            assertThat(usual().findings()).isEmpty();
            assertThat(only(UnitsCheck.in(root, CONFIGURATION, Path.of("/etc/mfs-b/mfsmaster.cfg"), DATA_PATH))
                            .mend())
                    .contains("systemctl mask moosefs-master@b ");
        }

        @Test
        void aHostWithoutUnitsStartsNothing() throws Exception {
            assertThat(usual().findings()).isEmpty();
        }

        @Test
        void anEnabledMasterIsASecondOneUntilItIsMasked() throws Exception {
            link(
                    "etc/systemd/system/multi-user.target.wants/moosefs-master.service",
                    "/lib/systemd/system/moosefs-master.service");
            assertThat(only(usual()).mend()).contains("systemctl mask moosefs-master");

            link("etc/systemd/system/moosefs-master.service", "/dev/null");
            assertThat(usual().findings()).isEmpty();
        }

        @Test
        void anInstalledAgentShouldStartAtBoot() throws Exception {
            link("lib/systemd/system/mfsha.service", "somewhere");
            Files.createFile(root.resolve("lib/systemd/system/somewhere"));
            assertThat(only(usual()).mend()).isEqualTo("systemctl enable --now mfsha");
            assertThat(usual().beforeTheFirstStart().findings()).isEmpty();

            link("etc/systemd/system/multi-user.target.wants/mfsha.service", "/lib/systemd/system/mfsha.service");
            assertThat(usual().findings()).isEmpty();
            assertThat(only(UnitsCheck.in(root, Path.of("/etc/mfs/second/mfsha.cfg"), MASTER_CFG, DATA_PATH))
                            .mend())
                    .isEqualTo("systemctl enable --now mfsha@second");
        }
    }

    @Nested
    final class Inheritance {
        private static final Path DIRECTORY = Path.of("/var/lib/mfs");
        private static final Instant HALF_PAST = Instant.parse("2026-12-17T09:30:30Z");

        @Test
        void theFirstCandidateBringsItsMetadata() {
            assertThat(new InheritanceCheck(DIRECTORY, true, true, true, false, HALF_PAST).findings())
                    .isEmpty();
        }

        @Test
        void anOldCopyElsewhereMustGo() {
            assertThat(only(new InheritanceCheck(DIRECTORY, false, true, false, false, HALF_PAST))
                            .mend())
                    .isEqualTo("mv /var/lib/mfs /var/lib/mfs.aside && install -d -o mfs -g mfs /var/lib/mfs");
        }

        @Test
        void aMasterThatNeverSavedIsWaitedForUntilTheFullHourUnlessItCanBeAskedTo() {
            Finding finding = only(new InheritanceCheck(DIRECTORY, true, false, true, false, HALF_PAST));
            assertThat(finding.severity()).isEqualTo(Severity.NOTE);
            assertThat(finding.why()).contains("in 30 min");

            assertThat(new InheritanceCheck(DIRECTORY, true, false, true, true, HALF_PAST).findings())
                    .as("it saves when it is asked to")
                    .isEmpty();
        }
    }
}
