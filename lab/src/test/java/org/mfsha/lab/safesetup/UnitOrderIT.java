package org.mfsha.lab.safesetup;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.lab.system.Commands;

/** Lets systemd load the packaged units, and checks the order that it derives from them. */
final class UnitOrderIT {
    private static final Path PACKAGING = Path.of(System.getProperty("mfsha.root"), "packaging");
    private static final String DROP_IN = "moosefs-chunkserver@.service.d/mfsha.conf";

    @Test
    void chunkserverFromTemplateUnitIsOrderedBeforeAllAgents(@TempDir Path units) throws Exception {
        assertThat(PACKAGING.resolve("build")).content().contains("usr/lib/systemd/system/" + DROP_IN);
        Files.createDirectory(units.resolve(DROP_IN).getParent());
        Files.copy(PACKAGING.resolve("systemd/moosefs-chunkserver.conf"), units.resolve(DROP_IN));
        Files.copy(PACKAGING.resolve("systemd/mfsha.service"), units.resolve("mfsha@.service"));
        Files.writeString(units.resolve("moosefs-chunkserver@.service"), "[Service]\nExecStart=/bin/true\n");

        assertThat(describe(units, "moosefs-chunkserver@disk1.service"))
                .contains("Before: mfsha.service", "Before: system-mfsha.slice");
        assertThat(describe(units, "mfsha@second.service")).contains("After: system-mfsha.slice");
    }

    /** The exit status is ignored, because the units' programs need not be installed. */
    private static String describe(Path units, String unit) throws Exception {
        String script = "SYSTEMD_LOG_LEVEL=debug SYSTEMD_UNIT_PATH=$0 systemd-analyze verify --man=no $1";
        return Commands.tryRun(List.of("sh", "-c", script, units.toString(), unit))
                .output();
    }
}
