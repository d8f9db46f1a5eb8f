package org.mfsha.lab;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.mfsha.lab.HostDisk.FileSystem;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;
import org.mfsha.lab.system.LoopDevices;
import org.mfsha.lab.system.Mounts;

/** Tests that a power cut loses exactly what a real one may lose, and that the disks are released. */
@Tag("long")
@RequiresLab
class HostDiskLabTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(20);

    /** Closing the file that it has rewritten would make both file systems write that file. */
    private static final String WRITER = "cd \"$0\"; echo old >rewritten; echo synced >log; sync rewritten log .;"
            + " echo unsynced >>log; echo unsynced >new; exec 3>rewritten; echo unsynced >&3; : >done; exec sleep 600";

    private final String name = TestLabs.uniqueName();

    @TempDir
    private Path home;

    @AfterEach
    void removeLab() throws IOException, InterruptedException {
        Lab.down(home, name);
    }

    @ParameterizedTest
    @EnumSource
    void powerCutLosesOnlyUnsyncedDataOfItsHosts(FileSystem type) throws Exception {
        Lab lab = Lab.up(spec().withHosts(1, 3, 0, 0), type::assign);
        String configuration = Files.readString(lab.host("m1").etc("mfsmaster.cfg"));
        // Like an agent, this process has copies of all mounts.
        Host bystander = lab.host("w3");
        bystander.start("sleep", Power.withBootId(bystander, "sleep", "600").toArray(String[]::new));
        for (String node : List.of("w1", "w2", "w3")) {
            Host host = lab.host(node);
            host.start("writer", "sh", "-ec", WRITER, host.var("").toString());
            Await.until("the writer on " + node, TIMEOUT, () -> Files.exists(host.var("done")));
            lab.start(node); // Must not sync a host that is on.
        }

        lab.powerOff("m1", "w1", "w2");

        for (Host host : List.of(lab.host("w1"), lab.host("w2"))) {
            assertThat(Files.getFileStore(host.var("")).type()).isEqualToIgnoringCase(type.name());
            assertOnlySyncedLine(host);
            assertThat(contentOrEmpty(host.var("new"))).doesNotContain("unsynced");
            assertThat(contentOrEmpty(host.var("rewritten"))).doesNotContain("unsynced");
        }
        assertThat(lab.host("m1").etc("mfsmaster.cfg")).hasContent(configuration);
        assertThat(bystander.var("new")).hasContent("unsynced");

        lab.powerOn("w1");
        lab.powerOff("w3");
        assertOnlySyncedLine(bystander);
    }

    /**
     * Zero bytes may follow that line. After an append within a file's last block, ext4's next periodic commit stores
     * the new size, but not the data (fs/ext4/inode.c, ext4_da_should_update_i_disksize).
     */
    private static void assertOnlySyncedLine(Host host) {
        assertThat(host.var("log")).content().matches("synced\\n\\x00*");
    }

    @Test
    void failedStartReleasesDisksEvenIfOneHangsWithABlockedWriter() throws Exception {
        Lab.Preparation failing = lab -> {
            FileSystem.EXT4.assign(lab);
            assertThat(LoopDevices.backedBy(home)).hasSize(2);
            Host host = lab.host("w1");
            Commands.run("fsfreeze", "--freeze", host.var("").toString());
            host.start("writer", "touch", host.var("blocked").toString());
            throw new LabException("expected");
        };

        assertThatThrownBy(() -> Lab.up(spec().withHosts(1, 1, 0, 0), failing)).hasMessage("expected");

        assertThat(Mounts.under(home)).isEmpty();
        assertThat(LoopDevices.backedBy(home)).isEmpty();
        assertThat(home).isEmptyDirectory();
    }

    private LabSpec spec() {
        return LabSpec.named(name).withHome(home).asBare();
    }

    private static String contentOrEmpty(Path file) throws IOException {
        return Files.exists(file) ? Files.readString(file) : "";
    }
}
