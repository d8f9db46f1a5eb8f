package org.mfsha.lab;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.system.Await;

/** Tests how a lab configures, starts and queries its agents, using stub agents. */
@RequiresLab
@Timeout(60)
class AgentLabTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    @TempDir
    private Path home;

    private Lab lab;

    @BeforeEach
    void createLab() throws Exception {
        Path stub = home.resolve("mfsha");
        Files.writeString(
                stub,
                "#!/bin/sh\nexec '" + System.getProperty("java.home") + "/bin/java' -XX:TieredStopAtLevel=1 -cp '"
                        + System.getProperty("java.class.path") + "' " + StubAgent.class.getName() + " \"$@\"\n");
        Files.setPosixFilePermissions(stub, PosixFilePermissions.fromString("rwxr-xr-x"));
        lab = Lab.up(LabSpec.named(TestLabs.uniqueName())
                .withHome(home)
                .withHosts(1, 1, 0, 0)
                .withAgentProgram(stub));
        // A lab waits only for its leader.
        Await.until("both agents to reply", TIMEOUT, () -> lab.agents().size() == 2);
    }

    @AfterEach
    void removeLab() throws IOException {
        lab.close();
    }

    @Test
    void findsAgentThatReportsItselfAsLeader() throws Exception {
        assertThat(lab.awaitLeader(0, TIMEOUT)).returns("m1", AgentStatus::node).returns(7L, AgentStatus::epoch);
    }

    @Test
    void installsClusterKeyWithOwnerOnlyPermissionsOnEveryNode() throws Exception {
        for (String host : new String[] {"m1", "w1"}) {
            Path key = lab.host(host).etc("mfsha.key");
            assertThat(key).hasContent("secret");
            assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(key)))
                    .isEqualTo("rw-------");
        }
    }

    @Test
    void configuresMembershipAndOmitsMasterSettingsOnWitness() throws Exception {
        assertThat(lab.host("m1").etc("mfsha.cfg"))
                .content()
                .contains("CANDIDATES = m1@10.77.0.11\n")
                .contains("WITNESSES = w1@10.77.0.21\n")
                .contains("VIRTUAL_IP = 10.77.0.100/24\n")
                .contains("MASTER_CFG = ");
        assertThat(lab.host("w1").etc("mfsha.cfg")).content().doesNotContain("MASTER_");
    }

    @Test
    void startRestartsKilledAgentButDoesNotDuplicateRunningAgent() throws Exception {
        assertThat(lab.kill("w1", ProcessSelector.AGENT)).isEqualTo(1);
        Await.until(
                "the agent on w1 to exit",
                TIMEOUT,
                () -> lab.processes("w1", ProcessSelector.AGENT).isEmpty());

        lab.start("w1");
        Await.until(
                "the agent on w1 to start",
                TIMEOUT,
                () -> lab.processes("w1", ProcessSelector.AGENT).size() == 1);
        lab.start("w1");
        assertThat(lab.processes("w1", ProcessSelector.ALL)).hasSize(1);
    }

    @Test
    void agentReadsNewBootIdOnlyAfterPowerCycle() throws Exception {
        String first = bootId("w1");
        assertThat(bootId("m1")).isNotEqualTo(first);

        lab.host("w1").namespace().killAll();
        lab.start("w1");
        assertThat(bootId("w1")).isEqualTo(first);

        lab.powerOff("w1");
        lab.powerOn("w1");
        assertThat(bootId("w1")).isNotEqualTo(first).hasSameSizeAs(first);
    }

    private String bootId(String host) throws Exception {
        long pid = Await.value(
                        "the agent on " + host,
                        TIMEOUT,
                        () -> lab.processes(host, ProcessSelector.AGENT).stream()
                                .findFirst())
                .pid();
        return Files.readString(Path.of("/proc/" + pid + "/root/proc/sys/kernel/random/boot_id"));
    }

    @Test
    void reportsNoLeaderWhenLeaderAgentIsFrozen() throws Exception {
        lab.freeze("m1", ProcessSelector.AGENT);

        Await.until("the lab to report no leader", TIMEOUT, () -> lab.leader().isEmpty());
    }
}
