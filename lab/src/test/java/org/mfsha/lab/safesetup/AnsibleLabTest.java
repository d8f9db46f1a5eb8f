package org.mfsha.lab.safesetup;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.lab.RequiresLab;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;

/**
 * Tests the Ansible role with {@code ansible-playbook} and ssh on three machines. The witness is also the control node,
 * the chunkserver and the client. Each test follows one cluster through several runs, because a run is slow.
 */
@Tag("long")
@RequiresLab
@Timeout(3_600)
class AnsibleLabTest {
    private static final Map<String, Integer> UNCHANGED = Map.of("m1", 0, "m2", 0, "w1", 0);
    private static final String KEY = "/etc/mfs/mfsha.key";
    private static final String CONFIG = "/etc/mfs/mfsha.cfg";
    private static final String STOP_AND_ADD_REMOTE_STANDBY =
            "systemctl stop mfsha; echo 'REMOTE_STANDBYS = r1@10.77.0.31' >>" + CONFIG;

    /** Prints everything that the role could change on a host. */
    private static final String SNAPSHOT = """
            find /etc/mfs /etc/systemd/system /var/cache/mfsha.deb /var/lib/dpkg/status -printf '%p %s %T@\\n' 2>&1 || \
            true
            ls -d /var/lib/mfsha 2>&1 || true
            systemctl show --property=InvocationID mfsha moosefs-master
            """;

    private static final String START_CHUNKSERVER_AND_CLIENT = """
            install -d -o mfs -g mfs /srv/chunks /mnt/mfs
            echo /srv/chunks >/etc/mfs/mfshdd.cfg
            printf 'MASTER_RECONNECTION_DELAY = 1\\nBIND_HOST = 10.77.0.21\\n' >/etc/mfs/mfschunkserver.cfg
            systemd-run --quiet --unit=chunkserver mfschunkserver -f
            mfsmount /mnt/mfs >/dev/null 2>&1
            echo existing >/mnt/mfs/existing
            sync /mnt/mfs/existing
            """;

    /** Writes files until it is stopped, and then verifies them through a new mount. Exits at the first error. */
    private static final String WORKLOAD = """
            count=0
            until [ -e /root/stop ]; do
                count=$((count + 1))
                echo $count | dd of=/mnt/mfs/new conv=fsync status=none
                mv /mnt/mfs/new /mnt/mfs/$count
                sleep 0.1
            done
            mkdir /mnt/second
            mfsmount /mnt/second >/dev/null 2>&1
            cd /mnt/second
            [ "$(seq $count | xargs cat)" = "$(seq $count)" ]
            echo "verified $count files and the $(cat existing) file"
            """;

    /** Repacks the package with a higher version. The arguments are a version suffix and a sed script for the unit. */
    private static final String REPACK = """
            dpkg-deb --raw-extract /root/mfsha.deb /root/tree
            sed -i "s/^Version: .*/&+$0/" /root/tree/DEBIAN/control
            sed -i "$1" /root/tree/usr/lib/systemd/system/mfsha.service
            dpkg-deb -Znone --build /root/tree /root/mfsha-$0.deb
            rm -r /root/tree
            """;

    private Hosts hosts;
    private Playbook playbook;

    @BeforeEach
    void boot(@TempDir Path directory, TestInfo test) throws Exception {
        assumeTrue(
                Files.exists(Path.of("/usr/bin/ansible-playbook")) && Files.exists(Path.of("/usr/sbin/dropbear")),
                "Ansible is not installed: run scripts/setup --ansible");
        hosts = Hosts.boot(directory, PackageFile.built(".deb"));
        onEveryHost("rm -rf /var/lib/apt/lists/*"); // The apt module would parse them in every task.
        playbook = new Playbook(
                hosts.machine("w1"), test.getTestMethod().orElseThrow().getName());
    }

    @AfterEach
    void shutDownHosts() throws Exception {
        if (hosts != null) {
            hosts.saveLogsAndClose();
        }
    }

    private void prepareNewCluster() throws Exception {
        hosts.machine("m1").link("lan2", hosts.machine("m2"), "lan2");
        for (String name : List.of("m1", "m2")) {
            shell(name, "cd /usr/share/doc/moosefs-master/examples && cp mfsmaster.cfg mfsexports.cfg /etc/mfs/");
            shell(name, "ip link set lan2 up");
            shell(name, "ip address add 10.79.0.1" + name.charAt(1) + "/24 dev lan2");
        }
        playbook.write("group_vars/all.yml", "mfsha_settings: {VERIFY_HOURS: 12}");
        playbook.write("group_vars/mfsha_candidates.yml", "mfsha_virtual_ip: 10.77.0.100/24, 10.79.0.100/24");
    }

    @Test
    void createsRestartsChangesAndRepairsOneCluster() throws Exception {
        createOneCluster();
        restartStoppedClusterWithRemoteStandby();
        changeSettings();
        replaceWipedNodes();
    }

    private void createOneCluster() throws Exception {
        prepareNewCluster();
        assertThat(checkMode()).contains("Would create a cluster", "Would join the cluster of m1");
        assertRefused("Do not use --limit", "--limit", "m1,m2");
        playbook.write("host_vars/m2.yml", "ansible_port: 1");
        assertRefused("UNREACHABLE");
        playbook.write("host_vars/m2.yml", "");
        playbook.write("host_vars/m1.yml", "mfsha_settings: {HTTP_LISTEN: 10.77.0.11}");
        assertRefused("m2 would inherit HTTP_LISTEN");
        playbook.write("host_vars/m1.yml", "");

        createWithoutRevealingKey();
        assertThat(Playbook.changes(playbook.run())).isEqualTo(UNCHANGED);
        assertThat(Playbook.changes(checkMode())).isEqualTo(UNCHANGED);

        assertThat(shell(status().leader().orElseThrow(), "ip address")).contains("10.77.0.100/24", "10.79.0.100/24");
    }

    /** The remote standby never runs, so all later runs show that they do not wait for it. */
    private void restartStoppedClusterWithRemoteStandby() throws Exception {
        assertRefused("A node cannot be renamed", "-e", "mfsha_node_name={{inventory_hostname}}x");
        onEveryHost(STOP_AND_ADD_REMOTE_STANDBY);
        assertRefused("-e mfsha_start_cluster=true");

        onEveryHost("mv /var/lib/mfsha /var/lib/mfsha.aside");
        assertRefused("must not vote until it is replaced", "-e", "mfsha_start_cluster=true");
        onEveryHost("mv /var/lib/mfsha.aside /var/lib/mfsha");

        playbook.run("-e", "mfsha_start_cluster=true");
        assertThat(status().node("r1")).isPresent();
        assertReady("m1", "m2", "w1");
    }

    private void createWithoutRevealingKey() throws Exception {
        String printVariables = playbook.write(
                "variables.yml", "[{hosts: all, gather_facts: false, tasks: [debug: {var: hostvars.m2}]}]");
        Set<String> commandLines = ConcurrentHashMap.newKeySet();
        String output;
        try (var sampler = Executors.newSingleThreadScheduledExecutor()) {
            var _ = sampler.scheduleWithFixedDelay(() -> sample(commandLines), 0, 100, TimeUnit.MILLISECONDS);
            output = playbook.run(printVariables, "-vvv", "--diff", "-e", "ansible_pipelining=false");
        }
        assertReady("m1", "m2", "w1");

        String keyFile = Files.readString(hosts.machine("m1").file(KEY));
        String secret = keyFile.lines().toList().getLast();
        assertThat(secret).hasSizeGreaterThan(40);
        String encoded = Base64.getEncoder().encodeToString(keyFile.getBytes(ISO_8859_1));
        assertThat(output).contains("mfsha_join_error").doesNotContain(secret, encoded);
        assertThat(commandLines).anyMatch(line -> line.contains("Main\0join")).noneMatch(line -> line.contains(secret));
        for (String name : Hosts.NAMES) {
            assertThat(hosts.machine(name).file(KEY)).hasContent(keyFile);
            assertThat(shell(name, "journalctl --all --output=export")).doesNotContain(secret);
            assertThat(shell(name, "grep -rlFf " + KEY + " /root/.ansible /etc/mfs"))
                    .isEqualTo(KEY);
        }
    }

    private static void sample(Set<String> commandLines) {
        ProcessHandle.current().descendants().forEach(process -> {
            try {
                commandLines.add(Files.readString(Path.of("/proc/" + process.pid() + "/cmdline"), ISO_8859_1));
            } catch (IOException _) {
                // The process has exited.
            }
        });
    }

    private void changeSettings() throws Exception {
        assertRefused("cannot change it safely", "-e", "{mfsha_settings: {DATA_PATH: /srv/mfsha}}");
        assertRefused("did you mean LOG_LEVEL?", "-e", "{mfsha_settings: {LOG_LEVL: debug}}");

        List<String> agents = agents();
        onEveryHost("echo 'LEASE_MILLIS = 400' >>" + CONFIG);
        assertThat(playbook.runAndFail("-e", repack("1", ""))).contains("LEASE_MILLIS has changed");
        onEveryHost("sed -i '/^LEASE_MILLIS/d' " + CONFIG);

        playbook.write("group_vars/all.yml", "mfsha_settings: {VERIFY_HOURS: null, SYNCHRONOUS: off}");
        assertThat(checkMode()).contains("-VERIFY_HOURS = 12", "+SYNCHRONOUS = off");
        playbook.run();
        assertThat(agents()).as("a reload is sufficient").isEqualTo(agents);
        Await.until(
                "asynchronous replication",
                Hosts.TIMEOUT,
                () -> status().synchronous().isEmpty());

        // An interrupted run has written the file on w1, but has not restarted the agent.
        shell("w1", "echo 'HTTP_PORT = 9500' >>" + CONFIG);
        playbook.write("group_vars/all.yml", "mfsha_settings: {HTTP_PORT: 9500}");
        AgentStatus before = status();
        playbook.run();
        assertRestartedWithLeaderLast(before, agents);
        for (String name : Hosts.NAMES) {
            shell(name, "curl --silent --fail http://localhost:9500/readyz");
            assertThat(Files.readAllLines(hosts.machine(name).file(CONFIG)))
                    .contains("SYNCHRONOUS = off")
                    .noneMatch(line -> line.startsWith("VERIFY_HOURS"));
        }
    }

    /** Wipes the first candidate, on which the role would create a new cluster, and then the witness. */
    private void replaceWipedNodes() throws Exception {
        String key = Files.readString(hosts.machine("m2").file(KEY));
        shell("m1", "mfsha step-down && systemctl disable --now mfsha && rm -r /var/lib/mfsha");
        shell("m1", "systemctl start mfsha && systemctl stop mfsha"); // The agent creates a blank voter state.
        assertRefused("must not vote until it is replaced");
        shell("m1", "rm -r /var/lib/mfsha /etc/mfs/mfsha.cfg /etc/mfs/mfsha.key /etc/mfs/mfsha.used-names");
        assertRefused("must not vote until it is replaced");
        shell("m2", "mfsha member remove m1");
        playbook.run();
        assertReady("m2", "m1", "w1");
        assertThat(hosts.machine("m1").file(KEY)).hasContent(key);

        shell("w1", "systemctl disable --now mfsha && rm -r /var/lib/mfsha " + CONFIG + " " + KEY);
        playbook.write("host_vars/w1.yml", "mfsha_node_name: w2");
        assertRefused("the role never removes or changes a member");
        shell("m2", "mfsha member remove w1");
        playbook.run();
        assertReady("m2", "m1", "w2");
        assertThat(Playbook.changes(playbook.run())).isEqualTo(UNCHANGED);
    }

    private Future<Commands.Result> startUnmanagedMasterWithWorkload() throws Exception {
        hosts.startUnmanagedMaster();
        shell("w1", START_CHUNKSERVER_AND_CLIENT);
        var workload = new FutureTask<>(
                () -> hosts.machine("w1").execute(Duration.ofMinutes(30), "", List.of("sh", "-ec", WORKLOAD)));
        Thread.startVirtualThread(workload);
        return workload;
    }

    @Test
    void adoptsAndStopsAtBrokenNodeWithoutClientErrors() throws Exception {
        var workload = startUnmanagedMasterWithWorkload();
        adoptInSeveralRuns();
        stopAtBrokenNodeAndRollBack();
        verify(workload);
    }

    @Test
    void upgradesWithoutClientErrors() throws Exception {
        var workload = startUnmanagedMasterWithWorkload();
        shell("m2", "rm -r /var/lib/mfs/*");
        playbook.run();

        AgentStatus before = status();
        List<String> agents = agents();
        String upgrade = repack("2", "");
        assertThat(Playbook.changes(checkMode("-e", upgrade)).values()).doesNotContain(0);
        playbook.run("-e", upgrade);
        assertThat(versions()).allMatch(version -> version.endsWith("+2"));
        assertRestartedWithLeaderLast(before, agents);
        assertThat(Playbook.changes(playbook.run("-e", upgrade))).isEqualTo(UNCHANGED);
        verify(workload);
    }

    private void verify(Future<Commands.Result> workload) throws Exception {
        shell("w1", "touch /root/stop");
        assertThat(workload.get().output()).matches("verified \\d{2,} files and the existing file");
    }

    /** The first run stops at a problem on m2, and the next run continues with the same key. */
    private void adoptInSeveralRuns() throws Exception {
        assertThat(playbook.runAndFail()).contains("[unmanaged-master]", "/var/lib/mfs");
        assertThat(agents()).as("no agent has started").containsOnly("");
        String key = Files.readString(hosts.machine("m1").file(KEY));
        shell("m2", "mv /var/lib/mfs /var/lib/mfs.aside && install -d -o mfs -g mfs /var/lib/mfs");
        shell("w1", "rm " + CONFIG + " " + KEY); // As if the run had been interrupted before w1 joined.
        shell("m1", "systemctl is-active moosefs-master");

        playbook.run();
        assertReady("m1", "m2", "w1");
        String exports = "cat /etc/mfs/mfsexports.cfg";
        assertThat(shell("m2", exports)).isEqualTo(shell("m1", exports));
        assertThat(shell("m2", exports + ".local.1")).contains("* / ro");
        assertThat(shell("m1", "mfsha history")).contains("adoption");
        assertThat(hosts.machine("w1").file(KEY)).hasContent(key);
    }

    private void stopAtBrokenNodeAndRollBack() throws Exception {
        List<String> versions = versions();
        List<String> agents = agents();
        long epoch = status().epoch();
        String broken = repack("1", "s:^ExecStart=.*:ExecStart=/bin/false:");
        for (int run = 0; run < 2; run++) {
            assertThat(playbook.runAndFail("-e", broken, "-e", "mfsha_timeout_seconds=6"))
                    .contains("No further node is changed", "`journalctl -u mfsha` on m2");
            assertThat(versions()).containsExactly(versions.get(0), versions.get(1) + "+1", versions.get(2));
        }

        playbook.run("-e", "mfsha_allow_downgrade=true");
        assertReady("m1", "m2", "w1");
        assertThat(versions()).isEqualTo(versions);
        assertThat(agents()).contains(agents.get(0), agents.get(2));
        assertThat(status().epoch()).isEqualTo(epoch);
    }

    /** Builds another version of the package, and returns the variable that selects it. */
    private String repack(String suffix, String unitChange) throws Exception {
        hosts.machine("w1").run("sh", "-ec", REPACK, suffix, unitChange);
        return "mfsha_package=/root/mfsha-" + suffix + ".deb";
    }

    private void assertRestartedWithLeaderLast(AgentStatus before, List<String> agents) throws Exception {
        assertReady("m1", "m2", "w1");
        assertThat(agents()).doesNotContainAnyElementsOf(agents);
        assertThat(status().epoch()).as("one switchover").isEqualTo(before.epoch() + 1);
        List<Long> starts =
                onEveryHost("systemctl show --value --property=ExecMainStartTimestampMonotonic mfsha").stream()
                        .map(Long::valueOf)
                        .toList();
        long leaderStart = starts.get(Hosts.NAMES.indexOf(before.leader().orElseThrow()));
        assertThat(starts).allMatch(start -> start <= leaderStart);
    }

    /** Does not wait, because the playbook must end only when all nodes are ready. */
    private void assertReady(String... names) {
        AgentStatus status = status();
        assertThat(status.leader()).isPresent();
        assertThat(status.nodes())
                .filteredOn(node -> !node.kind().equals("remote"))
                .hasSize(names.length)
                .allMatch(node -> List.of(names).contains(node.name()))
                .allMatch(node -> node.reachable()
                        && (node.hot() || List.of("leader", "witness").contains(node.role())));
    }

    /** Runs the playbook in check mode, verifies that no host has changed, and returns the output. */
    private String checkMode(String... options) throws Exception {
        List<String> before = onEveryHost(SNAPSHOT);
        List<String> all = new ArrayList<>(List.of("--check", "--diff"));
        all.addAll(List.of(options));
        String output = playbook.run(all.toArray(String[]::new));
        assertThat(onEveryHost(SNAPSHOT)).isEqualTo(before);
        return output;
    }

    private void assertRefused(String reason, String... options) throws Exception {
        List<String> before = onEveryHost(SNAPSHOT);
        assertThat(playbook.runAndFail(options)).contains(reason);
        assertThat(onEveryHost(SNAPSHOT)).isEqualTo(before);
    }

    private AgentStatus status() {
        return hosts.machine("w1").status().orElseThrow();
    }

    /** Returns an ID for each agent that changes when it restarts. It is empty if the agent has never started. */
    private List<String> agents() throws Exception {
        return onEveryHost("systemctl show --value --property=InvocationID mfsha");
    }

    private List<String> versions() throws Exception {
        return onEveryHost("dpkg-query --show --showformat='${Version}' mfsha");
    }

    private List<String> onEveryHost(String script) throws Exception {
        List<String> outputs = new ArrayList<>();
        for (String name : Hosts.NAMES) {
            outputs.add(shell(name, script));
        }
        return outputs;
    }

    private String shell(String host, String script) throws IOException, InterruptedException {
        return hosts.machine(host).run("sh", "-ec", script);
    }
}
