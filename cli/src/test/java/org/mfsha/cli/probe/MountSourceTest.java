package org.mfsha.cli.probe;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import java.net.InetAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class MountSourceTest {
    private static final List<String> MOUNTS = List.of(
            "20 1 8:51 / / rw shared:1 - ext4 /dev/sdd3 rw",
            "21 20 0:50 / /mnt/mfs rw shared:2 - autofs systemd-1 rw",
            "22 21 0:51 / /mnt/mfs rw shared:3 - fuse mfs#mfsmaster:9421 rw,allow_other",
            "23 20 0:52 / /mnt/a\\040b rw - fuse.mfsmount mfs\\04310.77.0.100:9421/sub rw",
            "24 20 0:300 / /mnt/c rw - fuse.mfs other:9521 rw",
            "25 20 0:53 / /mnt/meta rw - fuse mfsmeta#mfsmaster:9421 rw",
            "26 20 0:54 / /mnt/nfs rw - nfs4 mfsmaster:/export rw");

    @ParameterizedTest
    @CsvSource({"51, mfsmaster", "52, 10.77.0.100", "0x10002c, other", "0x833,", "53,", "54,", "55,"})
    void findsTheMasterOnlyForADeviceOfMooseFs(long device, String master) {
        assertThat(MountSource.master(MOUNTS, device)).isEqualTo(Optional.ofNullable(master));
    }

    @ParameterizedTest
    @CsvSource({"/proc, is not on a MooseFS mount", "/proc/absent, is not a directory"})
    void rejectsOtherPaths(Path path, String reason) {
        assertThatIOException()
                .isThrownBy(() -> MountSource.require(path, InetAddress.getLoopbackAddress()))
                .withMessageStartingWith(path + " " + reason);
    }
}
