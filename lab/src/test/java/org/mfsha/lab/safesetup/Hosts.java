package org.mfsha.lab.safesetup;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeoutException;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;

/**
 * The hosts that the guide assumes. They share one network, resolve each other's names, can reach each other with ssh,
 * and have the MooseFS packages installed. The mfsha package file is in root's home directory.
 */
final class Hosts implements AutoCloseable {
    static final List<String> NAMES = List.of("m1", "m2", "w1");
    static final Duration TIMEOUT = Duration.ofSeconds(60);

    /** The hosts of the quick start, which have all roles. */
    static final List<String> TRIO = List.of("m1", "m2", "m3");

    /** A host that is no node. It also has the name {@code backup}. */
    static final String CLIENT = "c1";

    private static final Map<String, String> ADDRESSES = Map.of(
            "m1", "10.77.0.11", "m2", "10.77.0.12", "m3", "10.77.0.13", "w1", "10.77.0.21", CLIENT, "10.77.0.31");
    private static final String VIRTUAL_IP = "10.77.0.100";
    private static final String COPY_EXAMPLES =
            "cd /usr/share/doc/moosefs-master/examples && cp mfsmaster.cfg mfsexports.cfg /etc/mfs/";
    private static final String AWAIT_MASTER =
            "; for i in $(seq 1200); do if ss -ltn | grep -q :9421; then exit; fi; sleep 0.05; done; exit 1";

    /** Stands in for ifupdown. The cable is plugged in while the machine boots. */
    private static final String NETWORK_UNIT = """
            [Unit]
            Before=network-online.target
            [Service]
            Type=oneshot
            TimeoutStartSec=60
            ExecStart=sh -c 'until ip link set eth0 up; do sleep 0.1; done; ip address flush dev eth0'
            ExecStart=sh -c 'sed -n "s/^ *address //p" /etc/network/interfaces | xargs ip address add dev eth0'
            """;

    private final Map<String, Machine> machines = new LinkedHashMap<>();

    /** Has the bridge, so that any host can fail. */
    private final Machine network;

    private Hosts(Machine network) {
        this.network = network;
    }

    /** Returns the hosts that get mfsha. */
    List<String> names() {
        return machines.keySet().stream().filter(name -> !name.equals(CLIENT)).toList();
    }

    private List<String> chunkservers() {
        return names().equals(TRIO) ? TRIO : List.of("m2", "w1");
    }

    /**
     * Boots and prepares the hosts.
     *
     * @param directory an empty working directory
     * @param debianPackage the mfsha package file
     */
    static Hosts boot(Path directory, Path debianPackage) throws IOException, InterruptedException {
        return boot(directory, debianPackage, NAMES);
    }

    static Hosts boot(Path directory, Path debianPackage, List<String> names) throws IOException, InterruptedException {
        Hosts hosts = new Hosts(Machine.boot(Files.createDirectory(directory.resolve("network"))));
        boolean complete = false;
        try {
            for (String name : names) {
                hosts.machines.put(name, Machine.boot(Files.createDirectory(directory.resolve(name))));
            }
            hosts.connect();
            hosts.setUpSsh(directory.resolve("key"));
            hosts.copyPackage(debianPackage);
            complete = true;
            return hosts;
        } finally {
            if (!complete) {
                hosts.close();
            }
        }
    }

    private void copyPackage(Path debianPackage) throws IOException, InterruptedException {
        String file = "/root/" + debianPackage.getFileName();
        for (String name : names()) {
            Machine machine = machine(name);
            Files.copy(debianPackage, machine.file(file));
            if (!PackageFile.restoreCache(machine)) {
                machine.run("dpkg", "--install", file);
                PackageFile.saveCache(machine);
                machine.run("dpkg", "--purge", "mfsha");
                PackageFile.restoreCache(machine);
            }
        }
    }

    /** Replaces the package file in root's home directory on every host, without installing it. */
    void replacePackageFile(Path debianPackage) throws IOException, InterruptedException {
        for (Machine machine : machines.values()) {
            machine.run("sh", "-c", "rm /root/mfsha_*.deb");
            Files.copy(debianPackage, machine.file("/root/" + debianPackage.getFileName()));
        }
    }

    private void connect() throws IOException, InterruptedException {
        network.run("ip", "link", "add", "eth0", "up", "type", "bridge");
        for (Machine machine : machines.values()) {
            network.connect(machine);
        }
        StringBuilder names = new StringBuilder("127.0.0.1 localhost\n" + VIRTUAL_IP + " mfsmaster\n");
        for (String name : machines.keySet()) {
            names.append(ADDRESSES.get(name)).append(' ').append(name).append(name.equals(CLIENT) ? " backup\n" : "\n");
        }
        for (String name : machines.keySet()) {
            Machine machine = machines.get(name);
            Files.writeString(machine.file("/etc/hosts"), names);
            machine.run("hostname", name);
            machine.run("sh", "-c", "hostname >/etc/hostname; mkdir -p /etc/network");
            enable(machine, "lab-network", NETWORK_UNIT);
            setAddress(machine, ADDRESSES.get(name));
            machine.run("rm", "-rf", "/usr/lib/jvm", "/usr/local/lib/jvm", "/opt/java");
        }
    }

    private void setUpSsh(Path key) throws IOException, InterruptedException {
        Commands.run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", key.toString());
        for (Machine machine : machines.values()) {
            machine.run("sh", "-c", "umask 077; mkdir -p /root/.ssh /etc/dropbear");
            Files.copy(key, machine.file("/root/.ssh/lab"));
            machine.run("chmod", "600", "/root/.ssh/lab");
            Files.writeString(machine.file("/root/.ssh/authorized_keys"), Files.readString(Path.of(key + ".pub")));
            Files.writeString(machine.file("/etc/ssh/ssh_config.d/lab.conf"), """
                    Host *
                        IdentityFile /root/.ssh/lab
                        StrictHostKeyChecking no
                        UserKnownHostsFile /dev/null
                        LogLevel ERROR
                    """);
            enable(machine, "ssh-server", "[Service]\nExecStart=dropbear -F -E -R\n");
            machine.run("systemctl", "start", "ssh-server");
        }
    }

    private static void enable(Machine machine, String name, String unit) throws IOException, InterruptedException {
        Files.writeString(
                machine.file("/etc/systemd/system/" + name + ".service"),
                unit + "[Install]\nWantedBy=multi-user.target\n");
        machine.run("systemctl", "enable", name);
    }

    private static void setAddress(Machine machine, String address) throws IOException, InterruptedException {
        Files.writeString(
                machine.file("/etc/network/interfaces"), "iface eth0 inet static\n    address " + address + "/24\n");
        machine.run("systemctl", "restart", "lab-network");
    }

    /** Connects a further card of a host, {@code eth1}, to the same switch. It gets no IPv4 address. */
    void addSecondCard(String name) throws IOException, InterruptedException {
        network.link("second-" + name, machine(name), "eth1");
        network.run("ip", "link", "set", "second-" + name, "master", "eth0", "up");
        machine(name).run("ip", "link", "set", "eth1", "up");
    }

    /** Makes a candidate disappear without closing its connections. {@link #awaitReboot} starts it again. */
    void crash(String name) throws IOException, InterruptedException {
        network.isolate(machine(name));
        machine(name).kill();
    }

    /** Starts an orderly shutdown of these hosts at the same time, as a UPS does, and waits until all are off. */
    void powerOff(List<String> names) throws IOException, InterruptedException, TimeoutException {
        // The shutdown may kill the command.
        List<Callable<Commands.Result>> commands = names.stream()
                .<Callable<Commands.Result>>map(name -> () -> machine(name).attempt("systemctl", "poweroff"))
                .toList();
        Await.allWithin("systemctl poweroff", TIMEOUT, commands);
        for (String name : names) {
            machine(name).awaitShutdown();
        }
    }

    /** Waits until a candidate that is rebooting has started its services again. */
    void awaitReboot(String name) throws IOException, InterruptedException, TimeoutException {
        awaitReboot(name, "true");
        machine(name).run("systemctl", "start", "multi-user.target");
    }

    /** Boots a host again, and runs a script before its network and its services start. */
    void awaitReboot(String name, String script) throws IOException, InterruptedException, TimeoutException {
        machine(name).bootAfterShutdown();
        machine(name).run("sh", "-ec", script);
        network.disconnect(machine(name));
        network.connect(machine(name));
        machine(name).run("systemctl", "start", "network-online.target", "ssh-server");
    }

    /**
     * Sets up what a new user has: a master with one address on m1, the freshly installed package on m2, two
     * chunkservers, and a mount on w1. All have MooseFS's default settings.
     */
    void startPlainMooseFs() throws IOException, InterruptedException {
        setAddress(machine("m1"), VIRTUAL_IP);
        startMaster();
        machine("m1").run("systemctl", "enable", "moosefs-master");
        machine("m2")
                .attempt("systemctl", "enable", "--now", "moosefs-master"); // As the package does; it cannot start.
        for (String name : chunkservers()) {
            machine(name).run("sh", "-ec", """
                    cp /usr/share/doc/moosefs-chunkserver/examples/mfschunkserver.cfg /etc/mfs/
                    install -d -o mfs -g mfs /srv/chunks
                    echo /srv/chunks >/etc/mfs/mfshdd.cfg
                    systemctl enable --now moosefs-chunkserver
                    """);
        }
        // A chunk gets only one copy until both chunkservers have reported their space.
        machine(names().getLast()).run("sh", "-ec", """
                mkdir /mnt/mfs
                mfsmount /mnt/mfs >/dev/null 2>&1
                until echo existing >/mnt/mfs/existing && mfscheckfile /mnt/mfs/existing | grep -E '2 (full )?copies'
                do sleep 0.5; done
                """);
    }

    private void startMaster() throws IOException, InterruptedException {
        Machine first = machine("m1");
        first.run("sh", "-c", COPY_EXAMPLES);
        first.run("install", "-o", "mfs", "-g", "mfs", "/var/lib/mfs/metadata.mfs.empty", "/var/lib/mfs/metadata.mfs");
        first.run("sh", "-c", "systemctl start moosefs-master" + AWAIT_MASTER);
        first.run(
                "sh", "-c", "systemctl restart moosefs-master" + AWAIT_MASTER); // The restart saves the metadata once.
    }

    /** Returns the machine of a host or node. A node that was added again has a letter appended to its host's name. */
    Machine machine(String name) {
        return machines.get(name.substring(0, 2));
    }

    /** Starts an unmanaged mfsmaster on m1, and leaves outdated configuration and metadata on m2. */
    void startUnmanagedMaster() throws IOException, InterruptedException {
        machine("m1").run("ip", "address", "add", VIRTUAL_IP + "/24", "dev", "eth0");
        startMaster();
        machine("m2").run("sh", "-c", COPY_EXAMPLES);
        Files.writeString(machine("m2").file("/etc/mfs/mfsexports.cfg"), "* / ro\n");
        Files.writeString(machine("m2").file("/var/lib/mfs/metadata.mfs.back"), "MFSM 2.0 of years ago");
    }

    /** Saves the hosts' logs, and shuts the hosts down even if that fails. */
    void saveLogsAndClose() throws IOException, InterruptedException {
        try {
            saveLogs();
        } finally {
            close();
        }
    }

    /** Saves the agents' logs in a new directory {@code build/guide-logs/PID-*}, which no later test replaces. */
    private void saveLogs() throws IOException, InterruptedException {
        String pid = Long.toString(ProcessHandle.current().pid());
        Path all = Files.createDirectories(Path.of(System.getProperty("mfsha.root"), "build/guide-logs"));
        Path directory = Files.createTempDirectory(all, pid + "-");
        for (String name : machines.keySet()) {
            String log = machine(name).attempt("journalctl").output();
            Files.writeString(directory.resolve(name + ".log"), log);
        }
    }

    /**
     * Waits until every node with a running agent is reachable and is the leader, a hot standby, a witness or in
     * maintenance mode. Returns immediately if there is no leader, for example because no agent is running.
     */
    void awaitSteadyState() throws IOException, InterruptedException, TimeoutException {
        Await.until(
                "all running nodes to reach a steady state",
                TIMEOUT,
                () -> leader().stream()
                        .allMatch(status -> status.nodes().stream()
                                .filter(node -> machine(node.name()).status().isPresent())
                                .allMatch(node -> isSteady(node, status))));
    }

    /** A standby that still reports the previous leader's log may be about to discard its replica. */
    private static boolean isSteady(AgentStatus.Node node, AgentStatus leader) {
        boolean follows = leader.node(leader.node()).orElseThrow().positionEpoch() == node.positionEpoch();
        return node.reachable()
                && ((node.hot() && follows)
                        || List.of("leader", "witness", "maintenance").contains(node.role()));
    }

    /** Returns the status that the leader reports, or empty if there is no leader. */
    Optional<AgentStatus> leader() {
        return machines.values().stream()
                .flatMap(machine -> machine.status().stream())
                .filter(AgentStatus::isLeader)
                .findFirst();
    }

    @Override
    public void close() throws IOException {
        for (Machine machine : machines.values()) {
            machine.close();
        }
        network.close();
    }
}
