package org.mfsha.cli.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.mfsha.node.checks.BootMountCheck;
import org.mfsha.node.checks.HostMounts;
import org.mfsha.node.checks.MountEntry;
import org.mfsha.node.status.Problem;

final class BootMountCheckTest {
    private static final String ONLINE = "mfsha-online.service";
    private static final String OPTIONS = "_netdev,nofail,mfsdelayedinit,x-systemd.after=" + ONLINE;

    @TempDir
    private Path root;

    @BeforeEach
    void createDirectories() throws IOException {
        Files.createDirectories(root.resolve("etc/mfs"));
        Files.createDirectories(root.resolve("proc"));
    }

    static BootMountCheck check(String line, String... services) {
        return new BootMountCheck(MountEntry.parse(line, "").getFirst(), ONLINE, List.of(services));
    }

    private DoctorReport report(String fstab) throws Exception {
        Files.writeString(root.resolve("etc/fstab"), fstab);
        return DoctorReport.of(HostMounts.checks(root, ONLINE, "mfsmaster"::equals));
    }

    @Test
    void namesTheLineAndOnlyTheMissingOptionsWithoutThePassword() throws Exception {
        Files.writeString(root.resolve("etc/mfs/mfsmount.cfg"), "# a,nofail\nmfsdelayedinit\n");
        DoctorReport report = report("""
                /dev/sda1 / ext4 defaults 0 1
                #mfsmaster: /old moosefs defaults 0 0

                mfsmount\t/mnt/mfs  fuse _netdev,mfspassword=secret 0 0
                mfsmount /other fuse mfsmaster=other 0 0
                mfsmount /manual fuse noauto 0 0
                sshfs#mfsmaster: /ssh fuse defaults 0 0
                """);

        assertThat(report.findings())
                .map(Problem::remedy)
                .containsExactly("in line 4 of /etc/fstab, add the options nofail,x-systemd.after=" + ONLINE);
        assertThat(report.text()).doesNotContain("secret");
    }

    @Test
    void lineOfTheGuidePasses() throws Exception {
        String guide = Files.readString(Path.of(System.getProperty("mfsha.root"), "docs/guide/setup.md"));
        String forNodes = guide.substring(0, guide.indexOf("## Make a client without mfsha wait"));

        assertThat(report(forNodes).passed()).containsExactly("the mount /mnt/mfs at boot");
    }

    @Test
    void replacesTheTypeThatRejectsNofail() {
        assertThat(check("mfsmaster: /mnt/mfs moosefs " + OPTIONS).findings())
                .map(Problem::remedy)
                .containsExactly("in line 1 of /etc/fstab, change the type moosefs to fuse.mfsmount");
    }

    @ParameterizedTest
    @CsvSource({
        "mfsmount /m fuse, '', mfsmaster",
        "/usr/bin/mfsmount /m fuse defaults, mfsmaster=a, a",
        "mfsmount /m fuse mfsmaster=b, mfsmaster=a, b",
        "c:9421:/sub /m moosefs defaults, '', c",
        "mfsmount#d:/ /m fuse defaults, '', d"
    })
    void findsTheMasterInEveryNotation(String line, String mountCfg, String master) {
        assertThat(MountEntry.parse(line, mountCfg)).map(MountEntry::master).containsExactly(master);
    }

    @Test
    void mountOfRootOutsideFstabIsListedAsSkipped() throws Exception {
        Files.writeString(root.resolve("proc/mounts"), """
                mfs\\043mfsmaster:9421 /mnt/mfs fuse rw,user_id=0 0 0
                mfs\\043mfsmaster:9421 /by\\040hand fuse rw,user_id=0 0 0
                mfs\\043mfsmaster:9421 /home/a fuse rw,user_id=1000 0 0
                """);

        assertThat(report("mfsmount /mnt/mfs/ fuse " + OPTIONS).notChecked())
                .singleElement()
                .asString()
                .contains("/by hand");
    }

    @Test
    void serviceMustWaitUnlessItsFirstAccessMounts() {
        String line = "mfsmount /mnt/mfs fuse " + OPTIONS;

        assertThat(check(line, "app.service").findings())
                .singleElement()
                .asString()
                .contains("systemctl edit app.service", "RequiresMountsFor=/mnt/mfs");
        assertThat(check(line + ",x-systemd.automount", "app.service").findings())
                .isEmpty();
    }

    @Test
    void findsOnlyThePermanentServicesThatMayWait() throws Exception {
        process(1, "/system.slice/app.service", "cwd", "/mnt/mfs");
        process(2, "/system.slice/system-db.slice/db@a.service/workers", "fd/3", "/mnt/mfs/a (deleted)");
        process(3, "/system.slice/other.service", "fd/3", "/mnt/mfs2/a");
        process(4, "/system.slice/ssh.service", "cwd", "/mnt/mfs");
        process(5, "/user.slice/user-1.slice/user@1.service", "cwd", "/mnt/mfs");
        process(6, "/lxc/100/system.slice/guest.service", "cwd", "/mnt/mfs");
        process(7, "/system.slice/run-1.service", "cwd", "/mnt/mfs");
        Files.createDirectories(root.resolve("run/systemd/transient/run-1.service"));

        assertThat(HostMounts.servicesUsing(root, "/mnt/mfs")).containsOnly("app.service", "db@a.service");
    }

    private void process(int pid, String group, String link, String target) throws IOException {
        Path process = root.resolve("proc/" + pid);
        Files.createDirectories(process.resolve("fd"));
        Files.writeString(process.resolve("cgroup"), "0::" + group + "\n");
        Files.createSymbolicLink(process.resolve(link), Path.of(target));
    }

    @Test
    void serviceWaitsOnlyWithBothARequirementAndAnOrder() {
        assertThat(HostMounts.waitingUnits("RequiredBy=a b\nRequisiteOf=\nBoundBy=c\nBefore=b c d\n"))
                .containsOnly("b", "c");
    }
}
