package org.mfsha.agent.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.Inet4Address;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.agent.config.MasterConfig;
import org.mfsha.core.replica.SynchronousStandbys;
import org.mfsha.moosefs.config.MasterPorts;

final class MasterSettingsTest {
    private static final Inet4Address OWN = Inet4Address.ofLiteral("10.77.0.11");

    @TempDir
    private Path directory;

    private Path cfg;

    @BeforeEach
    void nameFile() {
        cfg = directory.resolve("mfsmaster.cfg");
    }

    private MasterSettings settings() {
        return MasterSettings.of(
                new MasterConfig(
                        directory,
                        cfg,
                        MasterPorts.USUAL,
                        directory,
                        1,
                        1,
                        1,
                        1,
                        1,
                        1,
                        30,
                        SynchronousStandbys.Mode.OFF),
                OWN);
    }

    @Test
    void aFileThatSaysNothingSpecialIsFine() throws IOException {
        Files.writeString(cfg, "WORKING_USER = mfs\nMATOCL_LISTEN_PORT = 9421\n");

        assertThat(settings().findings()).isEmpty();
    }

    @Test
    void portsThatTheRunningAgentDoesNotGoByAreTold() throws IOException {
        Files.writeString(cfg, "MATOCL_LISTEN_PORT = 9521\nMATOCS_LISTEN_PORT = 9420\n");

        assertThat(settings().findings())
                .singleElement()
                .asString()
                .contains("the ports in " + cfg + " were changed", "MATOCL_LISTEN_PORT = 9421");
    }

    @Test
    void aMetaloggersHostThatStandbysDoNotReachIsTold() throws IOException {
        Files.writeString(cfg, "MATOML_LISTEN_HOST = 10.77.0.11\n");
        assertThat(settings().findings()).isEmpty();

        Files.writeString(cfg, "MATOML_LISTEN_HOST = 127.0.0.1\n");
        assertThat(settings().findings())
                .singleElement()
                .asString()
                .contains("MATOML_LISTEN_HOST = 127.0.0.1", "at 10.77.0.11");
    }

    @Test
    void aFileThatIsGoneIsTold() {
        assertThat(settings().findings()).singleElement().asString().contains(cfg + " cannot be read");
    }
}
