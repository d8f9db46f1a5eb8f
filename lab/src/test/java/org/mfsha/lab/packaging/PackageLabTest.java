package org.mfsha.lab.packaging;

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

/** What an administrator does with the package, on three machines with systemd and without any other Java. */
@Tag("long")
@RequiresLab
@Timeout(300)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class PackageLabTest {
    private static final Duration LIMIT = Duration.ofSeconds(60);
    private static final List<String> NAMES = List.of("m1", "m2", "w1");
    private static final String CONFIGURATION = """
            CANDIDATES = m1@10.77.0.11, m2@10.77.0.12
            WITNESSES = w1@10.77.0.13
            SHARED_ADDRESS = 10.77.0.100/24
            """;

    /** What docs/networks.md has an administrator do, with the nodes' lines and the key. */
    private static final String SECOND = """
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
    private String file;

    @BeforeAll
    void install(@TempDir Path directory) throws Exception {
        file = PackageFile.made(".deb").toString();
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
            PackageFile.lendCache(machine);
            assertThat(machine.run("dpkg", "--install", file)).contains("nothing runs yet", "first-steps.txt");
            PackageFile.keepCache(machine);
            assertThat(unit(machine, "ActiveState")).isEqualTo("inactive");
        }
        first.run("mfsha", "keygen", "/etc/mfs/mfsha.key");
        String key = first.run("cat", "/etc/mfs/mfsha.key");
        for (String name : NAMES) {
            begin(name, key);
        }
    }

    @AfterAll
    void end() throws IOException {
        for (Machine machine : machines.values()) {
            machine.close();
        }
    }

    /** As first-steps.txt says it. */
    private void begin(String name, String key) throws IOException, InterruptedException {
        Machine machine = machines.get(name);
        machine.run(
                "sh", "-c", "cd /usr/share/doc/moosefs-master/examples && cp mfsmaster.cfg mfsexports.cfg /etc/mfs/");
        machine.run("sh", "-c", "umask 077; echo \"$0\" >/etc/mfs/mfsha.key", key);
        machine.run("sh", "-c", "echo \"$0\" >/etc/mfs/mfsha.cfg", "NODE_NAME = " + name + "\n" + CONFIGURATION);
        machine.run("systemctl", "enable", "--now", "mfsha");
    }

    private static String unit(Machine machine, String property) throws IOException, InterruptedException {
        return machine.run("systemctl", "show", "--value", "--property=" + property, "mfsha");
    }

    private Optional<AgentStatus> leader() {
        return machines.values().stream()
                .flatMap(machine -> machine.status().stream())
                .filter(AgentStatus::leads)
                .findFirst();
    }

    /** Somebody leads, and everybody else is there and ready. */
    @BeforeEach
    void calm() throws Exception {
        Await.until(
                "a leader and a hot standby",
                LIMIT,
                () -> leader().stream()
                                .flatMap(status -> status.nodes().stream())
                                .filter(node -> node.reachable()
                                        && (node.hot()
                                                || List.of("leader", "witness").contains(node.role())))
                                .count()
                        == NAMES.size());
    }

    @Test
    void anUpgradeOfOneNodeAfterTheOtherTakesOneHandover() throws Exception {
        AgentStatus before = leader().orElseThrow();
        List<String> leaderLast = Stream.concat(
                        NAMES.stream().filter(name -> !name.equals(before.node())), Stream.of(before.node()))
                .toList();

        for (String name : leaderLast) {
            String agent = unit(machines.get(name), "MainPID");
            assertThat(machines.get(name).run("dpkg", "--install", file))
                    .contains(name + " may be missed now", "restarting the agent");
            assertThat(unit(machines.get(name), "MainPID")).isNotEqualTo(agent);
            calm();
        }

        assertThat(leader().orElseThrow().epoch()).isEqualTo(before.epoch() + 1);
    }

    @Test
    void anUpgradeOfAllNodesAtOnceRestartsOneAfterTheOther() throws Exception {
        AgentStatus before = leader().orElseThrow();
        Map<String, Future<String>> upgrades = new LinkedHashMap<>();
        Map<String, String> agents = new LinkedHashMap<>();
        for (String name : NAMES) {
            agents.put(name, unit(machines.get(name), "MainPID"));
        }
        try (var atOnce = Executors.newVirtualThreadPerTaskExecutor()) {
            machines.forEach(
                    (name, machine) -> upgrades.put(name, atOnce.submit(() -> machine.run("dpkg", "--install", file))));
        }
        for (String name : NAMES) {
            assertThat(upgrades.get(name).get()).contains(name + " may be missed now", "restarting the agent");
            assertThat(unit(machines.get(name), "MainPID")).isNotEqualTo(agents.get(name));
        }
        calm();

        assertThat(machines.get(before.node()).run("mfsha", "history").lines())
                .filteredOn(line -> line.startsWith("epoch "))
                .filteredOn(line -> Long.parseLong(line.split("[ ,]", 3)[1]) > before.epoch())
                .as("nobody took over from a leader that was lost, or had lost its majority")
                .isNotEmpty()
                .noneMatch(line -> line.contains("-lost"));
    }

    @Test
    void aFurtherFileSystemHasAgentsOfItsOwnAndThePackageKnowsThem() throws Exception {
        String key = machines.get("m1").run("sh", "-c", "mfsha keygen /root/second.key >&2 && cat /root/second.key");
        try {
            for (Machine machine : machines.values()) {
                String name = NAMES.get(List.copyOf(machines.values()).indexOf(machine));
                String nodes = "NODE_NAME = " + name + "\n" + CONFIGURATION.replace(".100/", ".101/");
                machine.run("sh", "-ec", SECOND, nodes, key.substring(key.indexOf("mfsha-key")));
                machine.run("systemctl", "enable", "--now", "mfsha@second");
            }
            Await.until(
                    "a hot standby of the second file system",
                    LIMIT,
                    () -> witness.attempt("mfsha", "status", "-c", "/etc/mfs/second/mfsha.cfg")
                            .output()
                            .contains(" yes "));

            assertThat(witness.run("dpkg", "--install", file).split("restarting the agent", -1))
                    .as("said once for each file system")
                    .hasSize(3);
            assertThat(witness.run("systemctl", "is-active", "mfsha", "mfsha@second"))
                    .isEqualTo("active\nactive");
        } finally {
            for (Machine machine : machines.values()) {
                machine.run("systemctl", "disable", "--now", "mfsha@second");
            }
        }
    }

    @Test
    void anAgentThatIsNeededOutlivesAnUpgradeAndNeedsNothingOfWhatIsInstalledNow() throws Exception {
        AgentStatus before = leader().orElseThrow();
        Machine needed = machines.get(before.node());
        String agent = unit(needed, "MainPID");
        needed.run("mfsha", "pause");

        assertThat(needed.run("dpkg", "--install", file)).contains("a pause is on", "the agent goes on as it is");
        assertThat(needed.run("mfsha", "status")).contains("mfsha was replaced while this agent runs");
        assertThat(needed.attempt("dpkg", "--remove", "mfsha"))
                .satisfies(refused -> assertThat(refused.exit()).isEqualTo(1))
                .satisfies(refused -> assertThat(refused.output()).contains("this node is needed"));

        needed.run("mfsha", "resume");
        needed.run("mv", "/usr/lib/mfsha", "/usr/lib/mfsha.away");
        needed.run("pkill", "-KILL", "-x", "mfsmaster");
        Await.until(
                "another leader",
                LIMIT,
                () -> leader().filter(now -> now.epoch() > before.epoch()).isPresent());
        calm(); // It has started programs, loaded a new image and follows.
        needed.run("mv", "/usr/lib/mfsha.away", "/usr/lib/mfsha");
        assertThat(unit(needed, "MainPID")).isEqualTo(agent);
    }

    @Test
    void systemdStartsNoSecondMaster() throws Exception {
        for (Machine machine : machines.values()) {
            machine.run("systemctl", "start", "moosefs-master");
            assertThat(machine.attempt("systemctl", "is-active", "moosefs-master")
                            .output())
                    .isEqualTo("inactive");
        }
    }

    @Test
    void anAgentThatStandsStillIsStartedAnew() throws Exception {
        String impatience = "/run/systemd/system/mfsha.service.d";
        witness.run("mkdir", "-p", impatience);
        witness.run("sh", "-c", "printf '[Service]\nWatchdogSec=1\n' >" + impatience + "/test.conf");
        witness.run("systemctl", "daemon-reload");
        witness.run("systemctl", "restart", "mfsha");
        String agent = unit(witness, "MainPID");

        witness.run("kill", "-STOP", agent);
        Await.until(
                "another agent",
                LIMIT,
                () -> unit(witness, "ActiveState").equals("active")
                        && !unit(witness, "MainPID").equals(agent));
        assertThat(witness.run("journalctl", "--unit=mfsha")).contains("Watchdog timeout");
        witness.run("rm", "-r", impatience);
        witness.run("systemctl", "daemon-reload");
        witness.run("systemctl", "restart", "mfsha");
    }

    @Test
    void aRemovalEndsTheAgentAndAPurgeKeepsWhatItKnew() throws Exception {
        String key = witness.run("cat", "/etc/mfs/mfsha.key");
        assertThat(witness.run("dpkg-query", "--show", "--showformat=${Conffiles}", "mfsha"))
                .as("dpkg would ask about it in upgrades")
                .doesNotContain("/mfsha.cfg");

        witness.run("dpkg", "--remove", "mfsha");
        assertThat(witness.attempt("pgrep", "java").output()).isEmpty();
        witness.run("ls", "/etc/mfs/mfsha.cfg", "/etc/mfs/mfsha.key", "/var/lib/mfsha/ballot");

        assertThat(witness.run("dpkg", "--purge", "mfsha")).contains("/var/lib/mfsha stays");
        assertThat(witness.run("find", "/etc", "/usr", "-name", "*mfsha*")).isEmpty();

        witness.run("dpkg", "--install", file);
        begin("w1", key);
    }
}
