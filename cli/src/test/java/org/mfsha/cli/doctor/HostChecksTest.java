package org.mfsha.cli.doctor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mfsha.node.checks.CheckFixtures.VIRTUAL_IP;
import static org.mfsha.node.checks.CheckFixtures.onlyFinding;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.mfsha.linux.net.Listeners.Listener;
import org.mfsha.node.checks.KernelCheck;
import org.mfsha.node.checks.KernelFeature;
import org.mfsha.node.installation.MemoryRequirement;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.Severity;

/** Tests the doctor checks of the host: kernel, storage, ports, memory, boot configuration and systemd units. */
final class HostChecksTest {
    private static final long GIB = 1L << 30;

    @Nested
    final class Kernel {
        @Test
        void acceptsKernelWithAllFeatures() {
            assertThat(withFailingProbes().findings()).isEmpty();
        }

        @ParameterizedTest
        @CsvSource({
            "NET_ADMIN, capability NET_ADMIN",
            "NFT_PROGRAM, package nftables",
            "NF_TABLES, CONFIG_NF_TABLES_INET"
        })
        void reportsOnlyRootCauseIfAllFirewallProbesFail(KernelFeature cause, String remedy) {
            Problem finding = onlyFinding(withFailingProbes(
                    cause, KernelFeature.NF_TABLES, KernelFeature.NFT_REJECT, KernelFeature.FIREWALL_RULES));

            assertThat(finding.severity()).isEqualTo(Severity.CRITICAL);
            assertThat(finding.message()).contains("(first error)", remedy).doesNotContain("follow-up");
        }

        private static KernelCheck withFailingProbes(KernelFeature... failing) {
            return new KernelCheck(KernelFeature.missing(feature -> {
                if (List.of(failing).contains(feature)) {
                    throw new IOException("first error\nfollow-up error");
                }
            }));
        }
    }

    @Nested
    final class VoterStateStorage {
        @Test
        void voterStateOnTmpfsIsCritical() {
            Path dataPath = Path.of("/run/mfsha");
            assertThat(onlyFinding(new VoterStateCheck(dataPath, "tmpfs")).severity())
                    .isEqualTo(Severity.CRITICAL);
            assertThat(new VoterStateCheck(dataPath, "ext4").findings()).isEmpty();
        }

        @Test
        void usesFileSystemOfNearestExistingParentIfDataPathIsMissing() throws IOException {
            assertThat(VoterStateCheck.of(Path.of("/proc/missing/mfsha")).fileSystem())
                    .isEqualTo("proc");
        }
    }

    @Nested
    final class DataPathPermissions {
        @Test
        void reportsDataPathAccessibleToOtherUsers(@TempDir Path dataPath) throws IOException {
            Files.setPosixFilePermissions(dataPath, PosixFilePermissions.fromString("rwxr-x---"));
            assertThat(DataPathCheck.of(dataPath).findings()).isEmpty();
            assertThat(DataPathCheck.of(dataPath.resolve("missing")).findings()).isEmpty();

            Files.setPosixFilePermissions(dataPath, PosixFilePermissions.fromString("rwxr-x--x"));
            assertThat(onlyFinding(DataPathCheck.of(dataPath)).remedy()).isEqualTo("chmod o= " + dataPath);
        }
    }

    @Nested
    final class Ports {
        private static final Listener MASTER = new Listener(9421, 77, "mfsmaster");

        @Test
        void allowsMasterAwaitingAdoptionToUseMasterPorts() {
            assertThat(new PortsCheck(List.of(MASTER), 9430, OptionalLong.of(77)).findings())
                    .isEmpty();
        }

        @Test
        void reportsOtherMfsmasterThatUsesMasterPorts() {
            Problem finding = onlyFinding(new PortsCheck(List.of(MASTER), 9430, OptionalLong.empty()));
            assertThat(finding.summary()).contains("9421", "mfsmaster 77");
            assertThat(finding.remedy())
                    .startsWith("if it is the file system's current master")
                    .contains("systemctl mask --now --no-reload moosefs-master");
        }

        @Test
        void doesNotAdviseStoppingMfsmasterIfAnotherProgramHasItsPort() {
            var check = new PortsCheck(List.of(new Listener(9421, 5, "nginx")), 9430, OptionalLong.empty());

            assertThat(onlyFinding(check).remedy()).doesNotContain("moosefs-master");
        }

        @Test
        void reportsProcessThatUsesAgentPort() {
            Listener other = new Listener(9430, 5, "java");
            assertThat(onlyFinding(new PortsCheck(List.of(other), 9430, OptionalLong.empty()))
                            .summary())
                    .isEqualTo("port 9430 is already in use by java 5");
        }
    }

    @Nested
    final class DiskAndMemory {
        private DiskCheck disk(long free, long metadata) {
            return new DiskCheck(Path.of("/var/lib/mfsha"), free, metadata);
        }

        @Test
        void requiresDiskSpaceForThreeCopiesOfMetadata() {
            assertThat(disk(7 * GIB, 2 * GIB).findings()).isEmpty();
            assertThat(onlyFinding(disk(5 * GIB, 2 * GIB)).severity()).isEqualTo(Severity.CRITICAL);
        }

        @Test
        void requiresEnoughMemoryForSecondMfsmaster() {
            assertThat(new MemoryCheck(new MemoryRequirement(4 * GIB, 5 * GIB), false).findings())
                    .isEmpty();
            assertThat(onlyFinding(new MemoryCheck(new MemoryRequirement(GIB, GIB), false))
                            .severity())
                    .isEqualTo(Severity.WARNING);
            assertThat(onlyFinding(new MemoryCheck(new MemoryRequirement(2 * GIB, GIB), false))
                            .summary())
                    .isEqualTo("a second mfsmaster needs 2.0 GiB of memory, but only 1.0 GiB is available");
        }

        @Test
        void recommendsMemoryOvercommitForLargeMaster(@TempDir Path proc) throws IOException {
            Files.writeString(proc.resolve("meminfo"), "MemTotal: 4194304 kB\n"); // 4 GiB
            Path setting = Files.createDirectories(proc.resolve("sys/vm")).resolve("overcommit_memory");
            var large = new MemoryRequirement(3 * GIB, 4 * GIB);
            Files.writeString(setting, "0\n");

            assertThat(onlyFinding(MemoryCheck.of(large, proc)).remedy()).contains("vm.overcommit_memory=1");
            assertThat(MemoryCheck.of(new MemoryRequirement(GIB, 2 * GIB), proc).findings())
                    .isEmpty();
            Files.writeString(setting, "1\n");
            assertThat(MemoryCheck.of(large, proc).findings()).isEmpty();
        }
    }

    @Nested
    final class BootConfiguration {
        @TempDir
        private Path root;

        @Test
        void reportsVirtualIpAssignedByBootConfiguration() throws Exception {
            Path file = Files.createDirectories(root.resolve("etc/network")).resolve("interfaces");
            Files.writeString(file, "# was 10.77.0.100\nauto eth0\n  address 110.77.0.100/24\n");
            assertThat(BootAddressCheck.of(root, VIRTUAL_IP).findings()).isEmpty();

            Files.writeString(file, "auto eth0\n  address 10.77.0.100/24\n");
            assertThat(onlyFinding(BootAddressCheck.of(root, VIRTUAL_IP)).summary())
                    .startsWith(file.toString());
        }
    }

    @Nested
    final class SystemdUnits {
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

        private UnitsCheck defaultCheck() throws Exception {
            return UnitsCheck.of(root, CONFIGURATION, MASTER_CFG, DATA_PATH);
        }

        @Test
        void reportsMasterUnitDespitePackageDropInIfDataPathIsNotDefault() throws Exception {
            link("etc/systemd/system/multi-user.target.wants/moosefs-master.service", "somewhere");
            link("etc/systemd/system/moosefs-master.service.d/mfsha.conf", ".");

            assertThat(defaultCheck().findings()).isEmpty();
            assertThat(onlyFinding(UnitsCheck.of(root, CONFIGURATION, MASTER_CFG, Path.of("/srv/mfsha")))
                            .message())
                    .contains("once mfsha is disabled", "systemctl mask moosefs-master ");
        }

        @Test
        void reportsMasterUnitInstanceOnlyForItsOwnFileSystem() throws Exception {
            link("etc/systemd/system/multi-user.target.wants/moosefs-master@b.service", "somewhere");

            assertThat(defaultCheck().findings()).isEmpty();
            assertThat(onlyFinding(UnitsCheck.of(root, CONFIGURATION, Path.of("/etc/mfs-b/mfsmaster.cfg"), DATA_PATH))
                            .remedy())
                    .contains("systemctl mask moosefs-master@b ");
        }

        @Test
        void acceptsHostWithoutUnits() throws Exception {
            assertThat(defaultCheck().findings()).isEmpty();
        }

        @Test
        void reportsEnabledMasterUnitUnlessMasked() throws Exception {
            link(
                    "etc/systemd/system/multi-user.target.wants/moosefs-master.service",
                    "/lib/systemd/system/moosefs-master.service");
            assertThat(onlyFinding(defaultCheck()).remedy()).contains("systemctl mask moosefs-master");

            link("etc/systemd/system/moosefs-master.service", "/dev/null");
            assertThat(defaultCheck().findings()).isEmpty();
        }

        @Test
        void reportsInstalledAgentUnitThatIsNotEnabled() throws Exception {
            link("lib/systemd/system/mfsha.service", "somewhere");
            Files.createFile(root.resolve("lib/systemd/system/somewhere"));
            assertThat(onlyFinding(defaultCheck()).remedy()).isEqualTo("systemctl enable --now mfsha");
            assertThat(defaultCheck().beforeFirstStart().findings()).isEmpty();

            link("etc/systemd/system/multi-user.target.wants/mfsha.service", "/lib/systemd/system/mfsha.service");
            assertThat(defaultCheck().findings()).isEmpty();
            assertThat(onlyFinding(UnitsCheck.of(root, Path.of("/etc/mfs/second/mfsha.cfg"), MASTER_CFG, DATA_PATH))
                            .remedy())
                    .isEqualTo("systemctl enable --now mfsha@second");
        }
    }
}
