package org.mfsha.cli.commands;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.mfsha.agent.master.standby.PrivateHost;
import org.mfsha.node.config.Config;
import org.mfsha.node.config.ConfigReader;
import org.mfsha.node.control.ExitStatus;
import org.mfsha.node.installation.ImportPermit;
import org.mfsha.node.installation.PendingAdoption;

/** Sets the first candidate up on a host without systemd, and examines it with the doctor. */
@Tag("moosefs")
final class CandidateSetupIT {
    private static final String NODES =
            " --yes --name a --virtual-ip 10.0.0.100/24 --address 10.0.0.1 --witness w@10.0.0.3";
    private static final String INIT = "init --candidate b@10.0.0.2" + NODES;

    @AutoClose
    private PrivateHost host;

    @AutoClose
    private MockNode node;

    private Config config;

    @BeforeEach
    void createHost() throws Exception {
        host = new PrivateHost();
        config = host.config();
        node = new MockNode(config.local().dataPath().getParent(), "");
        Files.delete(node.config);
    }

    /** Gives {@code init} the paths of the private host. */
    private int run(String command, String input) throws Exception {
        String paths = host.configText()
                .lines()
                .filter(line -> line.contains("= /"))
                .map(line -> " --set " + line.replace(" ", ""))
                .collect(Collectors.joining());
        var exitStatus = new AtomicInteger();
        host.run(() -> exitStatus.set(node.run(command + (command.startsWith("init") ? paths : ""), input)));
        return exitStatus.get();
    }

    private int run(String command) throws Exception {
        return run(command, "");
    }

    @Test
    void initWritesTheConfigurationOnceAndOnlyWithoutDryRun() throws Exception {
        assertThat(run(INIT + " --dry-run")).as("%s", node).isZero();
        assertThat(node.out()).contains("creates an EMPTY file system", "write " + node.config);
        assertThat(node.config).doesNotExist();
        assertThat(config.local().keyFile()).doesNotExist();

        assertThat(run(INIT)).as("%s", node).isZero();
        assertThat(node.out()).contains("ssh root@b mfsha join").doesNotContain("mfsha adopt");
        assertThat(node.config).content().contains("a@10.0.0.1, b@10.0.0.2");
        assertThat(ImportPermit.of(config).isGranted()).isTrue();

        String key = Files.readString(config.local().keyFile());
        assertThat(run(INIT)).as("%s", node).isZero();
        assertThat(node.out()).contains("Changes on a: none");
        assertThat(run(INIT.replace("b@", "c@"))).isEqualTo(ExitStatus.FAILED);
        assertThat(node.err()).contains("will not be overwritten");
        assertThat(config.local().keyFile()).hasContent(key);
    }

    @Test
    void initAsksForTheValuesThatAreNotGiven() throws Exception {
        assertThat(run("init --name a --address 10.0.0.1", "10.0.0.100/24\nb@10.0.0.2\nw@10.0.0.3\n"))
                .as("%s", node)
                .isZero();

        assertThat(node.config).content().contains("= 10.0.0.100/24", "b@10.0.0.2", "= w@10.0.0.3");
    }

    @Test
    void runningMasterAwaitsItsAdoptionAndTheDoctorExaminesIt() throws Exception {
        host.run(() -> host.startUnmanagedMaster(config.master().dataPath()));

        assertThat(run(INIT)).as("%s", node).isZero();

        assertThat(node.out()).contains("Run `mfsha adopt` on this host");
        host.run(() -> assertThat(
                        PendingAdoption.of(new ConfigReader().read(node.config)).exists())
                .isTrue());
        assertThat(run("doctor --json")).as("%s", node).isIn(0, ExitStatus.WARNINGS, ExitStatus.CRITICAL);
        assertThat(node.out()).contains("chunkserver").doesNotContain("no mfsmaster responds", "check-failed");
    }

    @Test
    void obstaclesOfAllHostsAreListedBeforeAnyChange() throws Exception {
        assertThat(run("init b@10.0.9.2" + NODES.replace("10.0.0.3", "10.0.9.3")))
                .isNotZero();

        assertThat(node.err()).contains("no host was changed", "a: systemd is not running", "  b: ", "  w: ");
        assertThat(node.config).doesNotExist();
    }

    @ParameterizedTest
    @ValueSource(strings = {"", " --dry-run"})
    void initRefusesNewerFormat(String option) throws Exception {
        Files.writeString(Files.createDirectories(config.local().dataPath()).resolve("format"), "2\n");

        assertThat(run(INIT + option)).isEqualTo(ExitStatus.FAILED);

        assertThat(node.err()).contains("has format 2");
        assertThat(node.config).doesNotExist();
    }
}
