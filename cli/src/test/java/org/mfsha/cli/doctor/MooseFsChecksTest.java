package org.mfsha.cli.doctor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mfsha.node.checks.CheckFixtures.VIRTUAL_IP;
import static org.mfsha.node.checks.CheckFixtures.onlyFinding;

import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.mfsha.linux.net.TcpConnections.Connection;
import org.mfsha.moosefs.config.MasterConfigFile;
import org.mfsha.moosefs.config.MasterPorts;
import org.mfsha.moosefs.wire.ChunkserverList;
import org.mfsha.moosefs.wire.ChunkserverList.Chunkserver;
import org.mfsha.moosefs.wire.ChunkserverList.Disks;
import org.mfsha.moosefs.wire.ClientList;
import org.mfsha.moosefs.wire.ClientList.Client;
import org.mfsha.moosefs.wire.MasterInfo;
import org.mfsha.moosefs.wire.MooseVersion;
import org.mfsha.node.checks.NameResolutionCheck;
import org.mfsha.node.checks.StrandedPeersCheck;
import org.mfsha.node.checks.VersionsCheck;
import org.mfsha.node.config.Subnet;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;
import org.mfsha.node.status.Severity;

/** Tests the doctor checks of MooseFS: versions, the serving master, its peers' addresses and existing metadata. */
final class MooseFsChecksTest {
    @Nested
    final class Versions {
        private static final MooseVersion OLD = new MooseVersion(3, 0, 117);
        private static final MooseVersion NEW = new MooseVersion(4, 57, 5);

        private VersionsCheck running(Map<String, MooseVersion> running) {
            return new VersionsCheck(Optional.of("m1"), running, running, Map.of());
        }

        @Test
        void acceptsSameVersionOnAllNodes() {
            VersionsCheck check = running(Map.of("m1", NEW, "m2", NEW));
            assertThat(check.findings()).isEmpty();
            assertThat(check.subject()).isEqualTo("MooseFS 4.57.5");
        }

        @Test
        void versionOlderThanLeaderVersionIsCritical() {
            Problem finding = onlyFinding(running(Map.of("m1", NEW, "m2", OLD)));
            assertThat(finding.severity()).isEqualTo(Severity.CRITICAL);
            assertThat(finding.summary()).isEqualTo("MooseFS on m2 is older than version 4.57.5 on the leader m1");
        }

        @Test
        void olderInstalledVersionIsCriticalWhileNewerVersionIsStillRunning() {
            Problem finding = onlyFinding(new VersionsCheck(
                    Optional.of("m1"), Map.of("m1", NEW, "m2", NEW), Map.of("m1", NEW, "m2", OLD), Map.of()));
            assertThat(finding.severity()).isEqualTo(Severity.CRITICAL);
        }

        @Test
        void olderVersionWithSameFormatIsOnlyAnUnfinishedUpgrade() {
            var patched = new MooseVersion(4, 59, 2);
            Map<String, MooseVersion> versions = Map.of("m1", patched, "m2", NEW);

            Problem finding = onlyFinding(new VersionsCheck(
                    Optional.of("m1"), versions, versions, Map.of(patched, "0000abcd", NEW, "0000abcd")));

            assertThat(finding.severity()).isEqualTo(Severity.WARNING);
            assertThat(finding.remedy()).startsWith("install 4.59.2 on m2 unless");
        }

        @Test
        void suggestsUpgradingRemainingStandbysAndThenSwitchover() {
            assertThat(onlyFinding(running(Map.of("m1", OLD, "m2", NEW, "m3", OLD)))
                            .remedy())
                    .asString()
                    .startsWith("next, install 4.57.5 on m3 unless");
            assertThat(onlyFinding(running(Map.of("m1", OLD, "m2", NEW, "m3", NEW)))
                            .remedy())
                    .asString()
                    .startsWith("run `mfsha switchover m2`, then install 4.57.5 on m1 unless");
        }

        @Test
        void unknownVersionDoesNotPass() {
            assertThat(onlyFinding(VersionsCheck.ofHost("m1", "")).id()).isEqualTo(ProblemId.CHECK_FAILED);
        }

        @Test
        void reportsUntestedVersionAsNote() {
            Problem finding = onlyFinding(VersionsCheck.ofHost("m1", "version: 5.0.1-1 ; build: 1"));
            assertThat(finding.severity()).isEqualTo(Severity.NOTE);
            assertThat(finding.summary()).contains("5.0.1");
        }
    }

    @Nested
    final class ServingMasterChecks {
        private static final MooseVersion VERSION = new MooseVersion(4, 59, 2);

        private ServingCheck check(MasterInfo master, boolean connected) {
            Chunkserver server = new Chunkserver("10.77.0.31", 9422, VERSION, connected, false, Disks.REGULAR);
            return new ServingCheck(master, new ChunkserverList(List.of(server)), new ClientList(List.of()));
        }

        @Test
        void acceptsMasterWithSameVersionAsChunkservers() {
            var check = check(new MasterInfo(VERSION, 7, false), true);
            assertThat(check.findings()).isEmpty();
            assertThat(check.subject()).isEqualTo("1 of 1 chunkservers connected");
        }

        @Test
        void reportsDisconnectedChunkservers() {
            assertThat(onlyFinding(check(new MasterInfo(VERSION, 7, false), false))
                            .summary())
                    .endsWith("not connected: 10.77.0.31");
        }

        @Test
        void reportsMasterThatSavedMetadataInForeground() {
            assertThat(onlyFinding(check(new MasterInfo(VERSION, 7, true), true))
                            .summary())
                    .contains("could not save its metadata in the background");
        }

        @Test
        void masterWithoutAnyChunkserverDoesNotPass() {
            var check = new ServingCheck(
                    new MasterInfo(VERSION, 7, false), new ChunkserverList(List.of()), new ClientList(List.of()));
            assertThat(onlyFinding(check).summary()).isEqualTo("no chunkserver is connected");
        }

        @Test
        void reportsOlderChunkserversFirstAndThenOlderClients() {
            var master = new MasterInfo(new MooseVersion(4, 60, 0), 7, false);
            var clients = new ClientList(List.of(
                    new Client(1, "10.77.0.41", new MooseVersion(3, 0, 117), "/mnt", "/", false),
                    new Client(1, "10.77.0.41", new MooseVersion(3, 0, 117), "/mnt", "/", false),
                    new Client(1, "10.77.0.42", master.version(), "/mnt", "/", false)));
            var older = new ChunkserverList(
                    List.of(new Chunkserver("10.77.0.31", 9422, VERSION, true, false, Disks.REGULAR)));
            var same = new ChunkserverList(
                    List.of(new Chunkserver("10.77.0.31", 9422, master.version(), true, false, Disks.REGULAR)));

            assertThat(onlyFinding(new ServingCheck(master, older, clients)).summary())
                    .isEqualTo("some chunkservers are older than mfsmaster 4.60.0: 10.77.0.31 (4.59.2)");
            assertThat(onlyFinding(new ServingCheck(master, same, clients)).summary())
                    .isEqualTo("some clients are older than mfsmaster 4.60.0: 10.77.0.41 (3.0.117)");
        }

        @Test
        void reportsMasterOlderThanChunkserver() {
            MooseVersion older = new MooseVersion(4, 57, 5);
            assertThat(onlyFinding(check(new MasterInfo(older, 7, false), true)).summary())
                    .contains("4.57.5: 10.77.0.31 (4.59.2)");
        }
    }

    @Nested
    final class MasterHostName {
        @Test
        void reportsMasterHostNameThatDoesNotResolveToVirtualIp() {
            assertThat(new NameResolutionCheck(Optional.of(VIRTUAL_IP), VIRTUAL_IP).findings())
                    .isEmpty();
            assertThat(onlyFinding(new NameResolutionCheck(Optional.empty(), VIRTUAL_IP))
                            .remedy())
                    .contains("echo '10.77.0.100 mfsmaster' >>/etc/hosts");
            assertThat(onlyFinding(new NameResolutionCheck(
                                    Optional.of(Inet4Address.ofLiteral("10.77.0.11")), VIRTUAL_IP))
                            .summary())
                    .contains("10.77.0.11", "10.77.0.100");
        }

        @Test
        void doesNotAdviseAppendingToHostsFileIfNameResolvesToAnotherAddress() {
            var check = new NameResolutionCheck(Optional.of(Inet4Address.ofLiteral("10.77.0.11")), VIRTUAL_IP);

            assertThat(onlyFinding(check).remedy()).doesNotContain(">>");
        }

        @Test
        void chunkserverConfiguredWithNodeAddressInsteadOfVirtualIpIsCritical() {
            var check = new ChunkserverConfigCheck(
                    Path.of("/etc/mfs/mfschunkserver.cfg"),
                    Optional.of(1L),
                    "10.77.0.11",
                    Optional.of(Inet4Address.ofLiteral("10.77.0.11")),
                    Optional.of(VIRTUAL_IP),
                    true,
                    false,
                    Optional.empty());
            assertThat(onlyFinding(check).severity()).isEqualTo(Severity.CRITICAL);
            assertThat(onlyFinding(check).message()).contains("MASTER_HOST = 10.77.0.11", "restart the service");
        }

        @ParameterizedTest
        @CsvSource({
            "mfschunkserver.cfg, '', 1",
            "mfschunkserver.cfg, HDD_FSYNC_BEFORE_CLOSE = 1, 0",
            "mfschunkserver.cfg, HDD_FSYNC_BEFORE_CLOSE = 0 # default, 1",
            "mfschunkserver.cfg, HDD_FSYNC_BEFORE_CLOSE = yes, 1",
            "mfsmetalogger.cfg, '', 0"
        })
        void notesChunkserverThatDoesNotFsync(String name, String setting, int notes, @TempDir Path directory)
                throws IOException {
            Path cfg = Files.writeString(directory.resolve(name), "MASTER_RECONNECTION_DELAY = 1\n" + setting + "\n");

            assertThat(ChunkserverConfigCheck.of(
                                    cfg, MasterConfigFile.read(cfg), _ -> Optional.empty(), Optional.empty())
                            .findings())
                    .hasSize(notes)
                    .allMatch(finding -> finding.remedy().contains("HDD_FSYNC_BEFORE_CLOSE = 1"));
        }

        @Test
        void acceptsCommentBehindANumberAndNamesAnIgnoredLine() {
            Path cfg = Path.of("/etc/mfs/mfschunkserver.cfg");
            var file = MasterConfigFile.parse(
                    "MASTER_RECONNECTION_DELAY = 1 # for mfsha\nHDD_FSYNC_BEFORE_CLOSE = 1\nBIND_HOST: 10.0.0.1\n");

            assertThat(onlyFinding(ChunkserverConfigCheck.of(cfg, file, _ -> Optional.empty(), Optional.empty()))
                            .message())
                    .contains(cfg.toString(), "line 3 ");
        }

        @Test
        void neverAdvisesToReloadMetalogger() {
            var check = new ChunkserverConfigCheck(
                    Path.of("/etc/mfs/mfsmetalogger.cfg"),
                    Optional.empty(),
                    "10.77.0.11",
                    Optional.of(Inet4Address.ofLiteral("10.77.0.11")),
                    Optional.of(VIRTUAL_IP),
                    true,
                    false,
                    Optional.empty());
            assertThat(onlyFinding(check).message())
                    .contains("MASTER_HOST = 10.77.0.11", "restart the service")
                    .doesNotContain("reload");
        }

        @Test
        void reportsDefaultReconnectionDelayAsTooLong() {
            var check = new ChunkserverConfigCheck(
                    Path.of("/etc/mfs/mfschunkserver.cfg"),
                    Optional.empty(),
                    "mfsmaster",
                    Optional.of(VIRTUAL_IP),
                    Optional.of(VIRTUAL_IP),
                    true,
                    false,
                    Optional.empty());
            assertThat(onlyFinding(check).message()).contains("5 seconds", "MASTER_RECONNECTION_DELAY = 1");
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
                            connection("10.0.0.100", 9419, "10.0.0.30"),
                            connection("10.0.0.100", 9419, "10.0.1.30"),
                            connection("10.0.0.1", 22, "10.0.0.9")),
                    MasterPorts.DEFAULT,
                    List.of(Inet4Address.ofLiteral("10.0.0.100")),
                    List.of(new Subnet(Inet4Address.ofLiteral("10.0.1.0"), 24)));

            assertThat(check.peers())
                    .containsExactly(
                            "chunkserver 10.0.0.8 connects to 10.0.0.1",
                            "client 127.0.0.1 connects to 127.0.0.1 (2 times)",
                            "metalogger 10.0.0.30 connects to 10.0.0.100");
        }
    }

    @Nested
    final class ExistingMetadata {
        private static final Path DIRECTORY = Path.of("/var/lib/mfs");
        private static final Instant HALF_PAST = Instant.parse("2026-12-17T09:30:30Z");

        @Test
        void acceptsExistingMetadataWithImportPermit() {
            assertThat(new ExistingMetadataCheck(DIRECTORY, true, true, true, false, HALF_PAST).findings())
                    .isEmpty();
        }

        @Test
        void suggestsMovingExistingMetadataAwayOnOtherCandidates() {
            assertThat(onlyFinding(new ExistingMetadataCheck(DIRECTORY, false, true, false, false, HALF_PAST))
                            .remedy())
                    .isEqualTo("mv /var/lib/mfs /var/lib/mfs.aside && install -d -o mfs -g mfs /var/lib/mfs");
        }

        @Test
        void reportsTimeUntilFirstHourlySaveUnlessMasterSupportsSaveRequests() {
            Problem finding = onlyFinding(new ExistingMetadataCheck(DIRECTORY, true, false, true, false, HALF_PAST));
            assertThat(finding.severity()).isEqualTo(Severity.NOTE);
            assertThat(finding.detail()).contains("in 30 min");

            assertThat(new ExistingMetadataCheck(DIRECTORY, true, false, true, true, HALF_PAST).findings())
                    .as("mfsmaster supports save requests")
                    .isEmpty();
        }
    }
}
