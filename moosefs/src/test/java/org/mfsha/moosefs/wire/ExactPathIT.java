package org.mfsha.moosefs.wire;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.moosefs.testing.RealMaster;

@Tag("moosefs")
final class ExactPathIT {
    @Test
    void pathOfAnInodeKeepsEveryByteOfItsName(@TempDir Path home) throws Exception {
        try (RealMaster master = RealMaster.startFresh(home)) {
            Path file = Files.createFile(master.mount().resolve("file"));
            long inode = (Long) Files.getAttribute(file, "unix:ino");
            RealMaster.run("sh", "-c", "mv \"$0\" \"$0$(printf '\\n\\305\\274\\351')\"", file.toString());

            try (MasterProbe probe = MasterProbe.connect(master.clients(), Duration.ofSeconds(30))) {
                assertThat(probe.path(inode)).isEqualTo("/file\nż\udce9");
            }
        }
    }
}
