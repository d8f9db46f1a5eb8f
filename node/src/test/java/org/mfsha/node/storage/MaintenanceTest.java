package org.mfsha.node.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class MaintenanceTest {
    @TempDir
    private Path directory;

    private Path file;

    @BeforeEach
    void setUp() {
        file = directory.resolve("maintenance");
    }

    @Test
    void persistsMaintenanceModeWithUserReasonAndRemedy() throws IOException {
        Maintenance.open(file, "m2").enable("root@m1: new memory");

        assertThat(Maintenance.open(file, "m2").blocker())
                .hasValueSatisfying(reason ->
                        assertThat(reason).contains("`mfsha maintenance m2 off` ends it", "[root@m1: new memory]"));
    }

    @Test
    void persistsEndOfMaintenanceMode() throws IOException {
        Maintenance.open(file, "m2").enable("root@m1");
        Maintenance.open(file, "m2").disable();

        assertThat(Maintenance.open(file, "m2").blocker()).isEmpty();
    }

    @Test
    void rejectsCorruptMaintenanceFile() throws IOException {
        Files.writeString(file, "in maint");

        assertThatThrownBy(() -> Maintenance.open(file, "m2"))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("remove the file");
    }
}
