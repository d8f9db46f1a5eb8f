package org.mfsha.lab.safesetup;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeoutException;
import org.mfsha.lab.control.AgentClient;
import org.mfsha.lab.control.AgentStatus;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;
import org.opentest4j.TestAbortedException;

/**
 * A disposable copy of this Debian system, booted in namespaces with its own systemd by the script {@code machine}. All
 * changes are discarded when it is closed, and the real machine is not affected.
 */
final class Machine implements AutoCloseable {
    private static final Duration TIMEOUT = Duration.ofMinutes(3);

    private final Process script;
    private volatile String initPid;

    private Machine(Process script, String initPid) {
        this.script = script;
        this.initPid = initPid;
    }

    /**
     * Boots a machine. Skips the test if systemd cannot run in namespaces on this host; mfsha is not installed at that
     * point, so it cannot be the cause.
     *
     * @param directory an empty working directory
     */
    static Machine boot(Path directory) throws IOException, InterruptedException {
        Path program =
                Path.of(System.getProperty("mfsha.root"), "lab/src/test/resources/org/mfsha/lab/safesetup/machine");
        Process script = new ProcessBuilder(program.toString(), directory.toString())
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        var reader = script.inputReader(StandardCharsets.US_ASCII);
        String initPid = Optional.ofNullable(reader.readLine())
                .orElseThrow(
                        () -> new TestAbortedException("could not boot a test machine in namespaces on this host"));
        Machine machine = new Machine(script, initPid);
        Commands.Result booted = machine.attempt("systemctl", "is-system-running", "--wait");
        if (booted.exit() != 0) {
            machine.close();
            throw new TestAbortedException(
                    "systemd did not start successfully in the test machine: " + booted.output());
        }
        return machine;
    }

    /** Kills all processes of the machine at once. Its files remain, including data that was not fsynced. */
    void kill() throws IOException, InterruptedException {
        Commands.run("kill", "-KILL", initPid);
    }

    /** Returns whether any process of the machine is left. */
    boolean isRunning() {
        return Files.exists(Path.of("/proc", initPid));
    }

    /** Waits until all processes of the machine have exited. */
    void awaitShutdown() throws IOException, InterruptedException, TimeoutException {
        Await.until("the machine to shut down", TIMEOUT, () -> !isRunning());
    }

    /** Waits until the machine has shut down, and boots it with its files but without a network. */
    void bootAfterShutdown() throws IOException, InterruptedException, TimeoutException {
        awaitShutdown();
        script.getOutputStream().write('\n');
        script.getOutputStream().flush();
        initPid = Optional.ofNullable(
                        script.inputReader(StandardCharsets.US_ASCII).readLine())
                .orElseThrow(() -> new IOException("the machine did not boot again"));
    }

    /** Connects another machine to this machine's bridge, {@code eth0}, with a veth pair. */
    void connect(Machine other) throws IOException, InterruptedException {
        link(other.port(), other, "eth0");
        ipLink("set", other.port(), "master", "eth0", "up");
    }

    /** Creates a veth pair between two machines. Both interfaces are down. */
    void link(String name, Machine other, String otherName) throws IOException, InterruptedException {
        ipLink("add", name, "type", "veth", "peer", "name", otherName, "netns", other.initPid);
    }

    private void ipLink(String... arguments) throws IOException, InterruptedException {
        List<String> all = new ArrayList<>(List.of("nsenter", "--target", initPid, "--net", "ip", "link"));
        all.addAll(List.of(arguments));
        Commands.run(all);
    }

    /** Drops all traffic of another machine, which does not notice it, by removing its port from the bridge. */
    void isolate(Machine other) throws IOException, InterruptedException {
        run("ip", "link", "set", other.port(), "nomaster");
    }

    /**
     * Disconnects a machine that has shut down. The kernel keeps its network namespace for as long as TCP sockets
     * linger, during which it would answer ARP requests for the address of the rebooted machine.
     */
    void disconnect(Machine other) throws IOException, InterruptedException {
        // The port disappears with the namespace, which may happen at any moment.
        run("sh", "-c", "ip link delete $0 || [ ! -e /sys/class/net/$0 ]", other.port());
    }

    /** Returns the name of the bridge port for this machine, which stays the same after a reboot. */
    private String port() {
        return "to" + script.pid();
    }

    /**
     * Runs a command on the machine and returns its output.
     *
     * @throws IOException if the command fails, or is terminated because it runs for more than three minutes
     */
    String run(String... command) throws IOException, InterruptedException {
        Commands.Result result = attempt(command);
        if (result.exit() != 0) {
            throw new IOException(
                    String.join(" ", command) + " exited with status " + result.exit() + ": " + result.output());
        }
        return result.output();
    }

    /** Runs a command on the machine and returns its result even if it fails. May be called concurrently. */
    Commands.Result attempt(String... command) throws IOException, InterruptedException {
        return runWithInput("", command);
    }

    /** Like {@link #attempt}, but passes the given text to the command's standard input. */
    Commands.Result runWithInput(String input, String... command) throws IOException, InterruptedException {
        return execute(TIMEOUT, input, List.of(command));
    }

    /** Like {@link #runWithInput}, but terminates the command after the given timeout. */
    Commands.Result execute(Duration timeout, String input, List<String> command)
            throws IOException, InterruptedException {
        List<String> all = new ArrayList<>(List.of("nsenter", "--target", initPid, "--all", "--root", "--wd"));
        all.addAll(List.of("env", "-i", "HOME=/root", "LC_ALL=C", "PATH=/usr/sbin:/usr/bin:/sbin:/bin"));
        all.addAll(command);
        return Commands.runConcurrently(timeout, input, all);
    }

    /** Returns the path under which a file of the machine is accessible from the host. */
    Path file(String path) {
        return Path.of("/proc", initPid, "root" + path);
    }

    AgentClient agent() {
        return new AgentClient(file("/var/lib/mfsha/control.sock"));
    }

    /** Returns the status of the machine's agent, or empty if the agent does not reply. */
    Optional<AgentStatus> status() {
        try {
            return Optional.of(agent().status());
        } catch (IOException _) {
            return Optional.empty(); // The agent may still be starting.
        }
    }

    /** Powers the machine off without shutting down its processes cleanly. */
    @Override
    public void close() throws IOException {
        script.getOutputStream().close();
        script.onExit().join();
    }
}
