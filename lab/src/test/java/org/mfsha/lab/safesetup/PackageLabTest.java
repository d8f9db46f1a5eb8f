package org.mfsha.lab.safesetup;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.lab.RequiresLab;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.system.Await;

/**
 * Tests the installation, upgrade and removal of the Debian package on three machines that run systemd and have no
 * other Java runtime.
 */
@Tag("long")
@RequiresLab
@Timeout(300)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class PackageLabTest {
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final List<String> NAMES = List.of("m1", "m2", "w1");
    private static final String CONFIGURATION = """
            CANDIDATES = m1@10.77.0.11, m2@10.77.0.12
            WITNESSES = w1@10.77.0.13
            VIRTUAL_IP = 10.77.0.100/24
            """;

    /**
     * Sets up a second file system as described in docs/guide/networks.md. The arguments are the node settings and the
     * cluster key.
     */
    private static final String SECOND_FILE_SYSTEM_SCRIPT = """
            mkdir -p /etc/mfs/second/mfsha.d
            install -d -o mfs -g mfs /var/lib/mfs-second
            cp /etc/mfs/mfsexports.cfg /etc/mfs/second/
            cd /etc/mfs/second
            (umask 077; echo "$1" >mfsha.key)
            cat >mfsmaster.cfg <<END
            EXPORTS_FILENAME = /etc/mfs/second/mfsexports.cfg
            DATA_PATH = /var/lib/mfs-second
            MATOML_LISTEN_PORT = 9519
            END
            cat >mfsha.cfg <<END
            $0
            AGENT_PORT = 9440
            HTTP_PORT = 9441
            KEY_FILE = /etc/mfs/second/mfsha.key
            DATA_PATH = /var/lib/mfsha-second
            MASTER_CFG = /etc/mfs/second/mfsmaster.cfg
            MASTER_DATA_PATH = /var/lib/mfs-second
            HOOKS_PATH = /etc/mfs/second/mfsha.d
            END
            """;

    private final Map<String, Machine> machines = new LinkedHashMap<>();
    private Machine witness;
    private String packagePath;

    @BeforeAll
    void install(@TempDir Path directory) throws Exception {
        packagePath = PackageFile.built(".deb").toString();
        for (String name : NAMES) {
            machines.put(name, Machine.boot(Files.createDirectory(directory.resolve(name))));
        }
        Machine first = machines.get("m1");
        witness = machines.get("w1");
        first.run("ip", "link", "add", "eth0", "type", "bridge");
        first.connect(machines.get("m2"));
        first.connect(witness);
        for (String name : NAMES) {
            Machine machine = machines.get(name);
            machine.run("ip", "address", "add", "10.77.0.1" + (NAMES.indexOf(name) + 1) + "/24", "dev", "eth0");
            machine.run("ip", "link", "set", "eth0", "up");
            machine.run("rm", "-rf", "/usr/lib/jvm", "/usr/local/lib/jvm", "/opt/java");
            PackageFile.restoreCache(machine);
            assertThat(machine.run("dpkg", "--install", packagePath))
                    .contains("reloading systemd", "the agent has not been started", "first-steps.txt");
            PackageFile.saveCache(machine);
            assertThat(unitProperty(machine, "ActiveState")).isEqualTo("inactive");
        }
        first.run("mfsha", "keygen", "/etc/mfs/mfsha.key");
        String key = first.run("cat", "/etc/mfs/mfsha.key");
        for (String name : NAMES) {
            configureAndStart(name, key);
        }
    }

    @AfterAll
    void shutDownMachines() throws IOException {
        for (Machine machine : machines.values()) {
            machine.close();
        }
    }

    /** Configures and starts the agent as described in first-steps.txt. */
    private void configureAndStart(String name, String key) throws IOException, InterruptedException {
        Machine machine = machines.get(name);
        machine.run(
                "sh", "-c", "cd /usr/share/doc/moosefs-master/examples && cp mfsmaster.cfg mfsexports.cfg /etc/mfs/");
        machine.run("sh", "-c", "umask 077; echo \"$0\" >/etc/mfs/mfsha.key", key);
        machine.run("sh", "-c", "echo \"$0\" >/etc/mfs/mfsha.cfg", "NODE_NAME = " + name + "\n" + CONFIGURATION);
        machine.run("systemctl", "enable", "--now", "mfsha");
    }

    private static String unitProperty(Machine machine, String property) throws IOException, InterruptedException {
        return machine.run("systemctl", "show", "--value", "--property=" + property, "mfsha");
    }

    private Optional<AgentStatus> leader() {
        return machines.values().stream()
                .flatMap(machine -> machine.status().stream())
                .filter(AgentStatus::isLeader)
                .findFirst();
    }

    /** Waits until there is a leader and all other nodes are reachable and ready. */
    @BeforeEach
    void awaitSteadyState() throws Exception {
        Await.until(
                "a leader and a hot standby",
                TIMEOUT,
                () -> leader().stream()
                                .flatMap(status -> status.nodes().stream())
                                .filter(node -> node.reachable()
                                        && (node.hot()
                                                || List.of("leader", "witness").contains(node.role())))
                                .count()
                        == NAMES.size());
    }

    @Test
    void rollingUpgradeCausesExactlyOneSwitchover() throws Exception {
        AgentStatus before = leader().orElseThrow();
        List<String> leaderLast = Stream.concat(
                        NAMES.stream().filter(name -> !name.equals(before.node())), Stream.of(before.node()))
                .toList();

        for (String name : leaderLast) {
            String agentPid = unitProperty(machines.get(name), "MainPID");
            assertThat(machines.get(name).run("dpkg", "--install", packagePath))
                    .contains(name + " can now be restarted", "restarting the agent");
            assertThat(unitProperty(machines.get(name), "MainPID")).isNotEqualTo(agentPid);
            awaitSteadyState();
        }

        assertThat(leader().orElseThrow().epoch()).isEqualTo(before.epoch() + 1);
    }

    @Test
    void concurrentUpgradeOfAllNodesRestartsAgentsOneAtATime() throws Exception {
        AgentStatus before = leader().orElseThrow();
        Map<String, Future<String>> upgrades = new LinkedHashMap<>();
        Map<String, String> agentPids = new LinkedHashMap<>();
        for (String name : NAMES) {
            agentPids.put(name, unitProperty(machines.get(name), "MainPID"));
        }
        try (var executor = Executors.newVirtualThreadPerTaskExecutor()) {
            machines.forEach((name, machine) ->
                    upgrades.put(name, executor.submit(() -> machine.run("dpkg", "--install", packagePath))));
        }
        for (String name : NAMES) {
            assertThat(upgrades.get(name).get()).contains(name + " can now be restarted", "restarting the agent");
            assertThat(unitProperty(machines.get(name), "MainPID")).isNotEqualTo(agentPids.get(name));
        }
        awaitSteadyState();

        assertThat(machines.get(before.node()).run("mfsha", "history").lines())
                .filteredOn(line -> line.startsWith("epoch "))
                .filteredOn(line -> Long.parseLong(line.split("[ ,]", 3)[1]) > before.epoch())
                .as("no takeover was caused by a failed leader or a lost quorum")
                .isNotEmpty()
                .noneMatch(line -> line.contains("-lost"));
    }

    @Test
    void upgradeRestartsAgentsOfAllFileSystems() throws Exception {
        String key = machines.get("m1").run("sh", "-c", "mfsha keygen /root/second.key >&2 && cat /root/second.key");
        try {
            for (Machine machine : machines.values()) {
                String name = NAMES.get(List.copyOf(machines.values()).indexOf(machine));
                String nodes = "NODE_NAME = " + name + "\n" + CONFIGURATION.replace(".100/", ".101/");
                machine.run("sh", "-ec", SECOND_FILE_SYSTEM_SCRIPT, nodes, key.substring(key.indexOf("mfsha-key")));
                machine.run("systemctl", "enable", "--now", "mfsha@second");
            }
            Await.until(
                    "a hot standby of the second file system",
                    TIMEOUT,
                    () -> witness.attempt("mfsha", "status", "-c", "/etc/mfs/second/mfsha.cfg")
                            .output()
                            .contains(" yes "));

            assertThat(witness.run("dpkg", "--install", packagePath).split("restarting the agent", -1))
                    .as("one restart message per file system")
                    .hasSize(3);
            assertThat(witness.run("systemctl", "is-active", "mfsha", "mfsha@second"))
                    .isEqualTo("active\nactive");
        } finally {
            for (Machine machine : machines.values()) {
                machine.run("systemctl", "disable", "--now", "mfsha@second");
                machine.run("rm", "-rf", "/etc/mfs/second");
            }
        }
    }

    @Test
    void pausedLeaderKeepsRunningThroughUpgradeAndWithoutInstalledFiles() throws Exception {
        AgentStatus before = leader().orElseThrow();
        Machine leaderMachine = machines.get(before.node());
        String agentPid = unitProperty(leaderMachine, "MainPID");
        leaderMachine.run("mfsha", "pause");

        assertThat(leaderMachine.run("dpkg", "--install", packagePath))
                .contains("failover is paused", "the agent was not restarted");
        assertThat(leaderMachine.run("mfsha", "status")).contains("[agent-outdated]");
        assertThat(leaderMachine.attempt("dpkg", "--remove", "mfsha"))
                .satisfies(refused -> assertThat(refused.exit()).isEqualTo(1))
                .satisfies(refused -> assertThat(refused.output()).contains("mfsha member remove"));

        leaderMachine.run("mfsha", "resume");
        leaderMachine.run("mv", "/usr/lib/mfsha", "/usr/lib/mfsha.away");
        leaderMachine.run("pkill", "-KILL", "-x", "mfsmaster");
        Await.until(
                "a leader with a newer epoch",
                TIMEOUT,
                () -> leader().filter(now -> now.epoch() > before.epoch()).isPresent());
        awaitSteadyState(); // The old agent has started programs, loaded a new replica and is replicating.
        leaderMachine.run("mv", "/usr/lib/mfsha.away", "/usr/lib/mfsha");
        assertThat(unitProperty(leaderMachine, "MainPID")).isEqualTo(agentPid);
    }

    @Test
    void systemdDoesNotStartSecondMaster() throws Exception {
        for (Machine machine : machines.values()) {
            machine.run("systemctl", "start", "moosefs-master");
            assertThat(machine.attempt("systemctl", "is-active", "moosefs-master")
                            .output())
                    .isEqualTo("inactive");
        }
    }

    @Test
    void systemdWatchdogRestartsFrozenAgent() throws Exception {
        String dropInDirectory = "/run/systemd/system/mfsha.service.d";
        witness.run("mkdir", "-p", dropInDirectory);
        witness.run("sh", "-c", "printf '[Service]\nWatchdogSec=1\n' >" + dropInDirectory + "/test.conf");
        witness.run("systemctl", "daemon-reload");
        witness.run("systemctl", "restart", "mfsha");
        String agentPid = unitProperty(witness, "MainPID");

        witness.run("kill", "-STOP", agentPid);
        Await.until(
                "systemd to restart the agent",
                TIMEOUT,
                () -> unitProperty(witness, "ActiveState").equals("active")
                        && !unitProperty(witness, "MainPID").equals(agentPid));
        assertThat(witness.run("journalctl", "--unit=mfsha")).contains("Watchdog timeout");
        witness.run("rm", dropInDirectory + "/test.conf");
        witness.run("systemctl", "daemon-reload");
        witness.run("systemctl", "restart", "mfsha");
    }

    @Test
    void removalStopsAgentAndPurgeKeepsDataDirectory() throws Exception {
        String key = witness.run("cat", "/etc/mfs/mfsha.key");
        assertThat(witness.run("dpkg-query", "--show", "--showformat=${Conffiles}", "mfsha"))
                .as("conffiles, about which dpkg prompts during upgrades")
                .doesNotContain("/mfsha.cfg");

        witness.run("systemctl", "stop", "mfsha");
        witness.run("dpkg", "--remove", "mfsha");
        assertThat(witness.attempt("pgrep", "java").output()).isEmpty();
        witness.run("ls", "/etc/mfs/mfsha.cfg", "/etc/mfs/mfsha.key", "/var/lib/mfsha/voter-state");

        assertThat(witness.run("dpkg", "--purge", "mfsha"))
                .contains("/var/lib/mfsha was not removed")
                .doesNotContain("outdated");
        assertThat(witness.run("find", "/etc", "/usr", "-name", "*mfsha*")).isEmpty();

        witness.run("dpkg", "--install", packagePath);
        configureAndStart("w1", key);
    }
}
