package org.mfsha.node.checks;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.Inet4Address;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.moosefs.config.MasterPorts;
import org.mfsha.node.config.MasterConfig;

final class MasterConfigCheckTest {
    private static final Inet4Address NODE_ADDRESS = Inet4Address.ofLiteral("10.77.0.11");

    @TempDir
    private Path directory;

    private Path cfg;

    @BeforeEach
    void setUp() {
        cfg = directory.resolve("mfsmaster.cfg");
    }

    private MasterConfigCheck check() {
        return MasterConfigCheck.of(new MasterConfig(directory, cfg, MasterPorts.DEFAULT, directory), NODE_ADDRESS);
    }

    @Test
    void acceptsFileWithDefaultSettings() throws IOException {
        Files.writeString(cfg, "WORKING_USER = mfs\nMATOCL_LISTEN_PORT = 9421\n");

        assertThat(check().findings()).isEmpty();
    }

    @Test
    void reportsPortsChangedSinceAgentStarted() throws IOException {
        Files.writeString(cfg, "MATOCL_LISTEN_PORT = 9521\nMATOCS_LISTEN_PORT = 9420\n");

        assertThat(check().findings())
                .singleElement()
                .asString()
                .contains("the ports in " + cfg + " have changed", "MATOCL_LISTEN_PORT = 9421");
    }

    @Test
    void reportsMetaloggerListenHostThatStandbysCannotReach() throws IOException {
        Files.writeString(cfg, "MATOML_LISTEN_HOST = 10.77.0.11\n");
        assertThat(check().findings()).isEmpty();

        Files.writeString(cfg, "MATOML_LISTEN_HOST = 127.0.0.1\n");
        assertThat(check().findings())
                .singleElement()
                .asString()
                .contains("MATOML_LISTEN_HOST = 127.0.0.1", "at 10.77.0.11");
    }

    @Test
    void reportsMissingFile() {
        assertThat(check().findings()).singleElement().asString().contains("could not read " + cfg);
    }

    @Test
    void reportsOldPortKeyThatOnlyAReloadWouldHonour() throws IOException {
        Files.writeString(cfg, "MATOCU_LISTEN_PORT = 9521\n");

        assertThat(check().findings()).singleElement().asString().contains("MATOCU_LISTEN_PORT", "port 9421");
    }

    @Test
    void namesEachLineThatMfsmasterIgnoresWithoutItsContent() throws IOException {
        Files.writeString(cfg, "\uFEFFBACK_LOGS = 7\n # note\nAUTH_CODE hunter2\nBACK_LOGS = 8\nBACK_LOGS = 9\tlogs\n");

        assertThat(check().findings())
                .singleElement()
                .asString()
                .contains(cfg.toString(), "line 1 ", "byte order mark", "line 3 ", "line 5 ")
                .doesNotContain("line 2 ", "line 4 ", "hunter2");
    }

    @Test
    void refusesFileAboveTheLimit() throws IOException {
        Files.writeString(cfg, "#\n".repeat(512 * 1024));
        assertThat(check().findings()).isEmpty();

        Files.writeString(cfg, "#\n".repeat(512 * 1024 + 1));
        assertThat(check().findings()).singleElement().asString().contains(cfg + " is larger than 1 MiB");
    }
}
