package org.mfsha.linux.guard;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.mfsha.linux.Network;

/** Runs the real mfsha-guard in a network namespace, sends commands to it and reads its events. */
final class Guard implements AutoCloseable {
    private final Process process;
    private final OutputStream commands;
    private final BlockingQueue<Optional<String>> events = new LinkedBlockingQueue<>();
    private final long childPid;
    private Optional<ProcessHandle> tracer = Optional.empty();

    private Guard(Process process) throws Exception {
        this.process = process;
        this.commands = process.getOutputStream();
        BufferedReader reader = process.inputReader(StandardCharsets.UTF_8);
        Thread.ofVirtual().start(() -> read(reader));
        String started = nextEvent();
        assertThat(started).startsWith("started ");
        childPid = Long.parseLong(started.substring("started ".length()));
    }

    static Guard start(Network network, List<String> command) throws Exception {
        return start(network, List.of(), command);
    }

    /** Starts a guard that serves only while the host has the given node address. */
    static Guard startWithNodeAddress(Network network, String nodeAddress, List<String> command) throws Exception {
        return startWith(List.of("--node-address", nodeAddress), network, command);
    }

    /** Starts a guard with further pairs of --interface and --address after the usual one. */
    static Guard startWithMoreAddresses(Network network, List<String> more, List<String> command) throws Exception {
        List<String> all = new ArrayList<>(
                List.of(binary().toString(), "--interface", "e0", "--address", Network.VIRTUAL_IP + "/24"));
        all.addAll(more);
        all.add("--");
        all.addAll(command);
        return new Guard(network.start(
                new ProcessBuilder(Network.in(network.server(), all)).redirectError(ProcessBuilder.Redirect.DISCARD)));
    }

    /** Starts a guard that leaves the virtual IP to an external failover manager. */
    static Guard startWithFailoverManager(Network network, List<String> command) throws Exception {
        return startWith(List.of("--external-address", "--node-address", "10.0.0.1"), network, command);
    }

    /** Starts a guard that does not modify an existing virtual IP until it starts serving. */
    static Guard startWithInheritedVirtualIp(Network network, List<String> command) throws Exception {
        return startWith(List.of("--inherit-address"), network, command);
    }

    /** Starts a guard as root of a new user namespace, whose users 0 to 999 are unprivileged on the host. */
    static Guard startInUserNamespace(Network network, int user, List<String> command) throws Exception {
        // The descriptor keeps the program reachable for a user who cannot enter the checkout.
        String script = """
                import ctypes, os, sys
                program, (ready, created), parent = os.open(sys.argv[1], os.O_RDONLY), os.pipe(), os.getpid()
                if os.fork() == 0:
                    os.read(ready, 1)
                    with open(f'/proc/{parent}/uid_map', 'w') as uid_map: uid_map.write('0 100000 1000')
                    os._exit(0)
                assert ctypes.CDLL(None).unshare(0x10000000) == 0  # CLONE_NEWUSER
                os.write(created, b'.')
                os.wait()
                os.setresuid(0, 0, 0)
                os.execve(program, sys.argv[1:], os.environ)
                """;
        List<String> all = new ArrayList<>(List.of("python3", "-c", script, binary().toString(), "--external-address"));
        all.addAll(List.of("--user", Integer.toString(user), "--interface", "e0", "--address", "10.0.0.100/24", "--"));
        all.addAll(command);
        return new Guard(network.start(
                new ProcessBuilder(Network.in(network.server(), all)).redirectError(ProcessBuilder.Redirect.DISCARD)));
    }

    private static Guard startWith(List<String> options, Network network, List<String> command) throws Exception {
        List<String> all = new ArrayList<>(List.of(binary().toString()));
        all.addAll(options);
        all.addAll(List.of("--interface", "e0", "--address", Network.VIRTUAL_IP + "/24", "--"));
        all.addAll(command);
        return new Guard(network.start(
                new ProcessBuilder(Network.in(network.server(), all)).redirectError(ProcessBuilder.Redirect.DISCARD)));
    }

    /**
     * Starts a guard whose main loop blocks in the kernel during one address operation, as it does when another process
     * holds a kernel lock, until {@link #unblockKernel} is called.
     *
     * @param requestNumber the number of the netlink request to delay; 1 is the removal of the virtual IP at startup
     */
    static Guard startWithBlockedKernel(Network network, int requestNumber, List<String> command) throws Exception {
        String delay = "inject=sendto:delay_enter=600000000:when=" + requestNumber;
        // With -D, the started process is the guard, which outlives its tracer.
        Guard guard = start(
                network, List.of("strace", "-D", "-o", "/dev/null", "-e", "trace=sendto", "-e", delay, "--"), command);
        guard.tracer = guard.findTracer();
        return guard;
    }

    /** Lets the blocked request of {@link #startWithBlockedKernel} proceed, by killing the tracer that holds it. */
    void unblockKernel() {
        tracer.orElseThrow().destroyForcibly();
    }

    private Optional<ProcessHandle> findTracer() throws IOException {
        return Files.readAllLines(Path.of("/proc/" + process.pid() + "/status")).stream()
                .filter(line -> line.startsWith("TracerPid:"))
                .map(line ->
                        Long.parseLong(line.substring("TracerPid:".length()).strip()))
                .filter(pid -> pid != 0)
                .findFirst()
                .flatMap(ProcessHandle::of);
    }

    private static Guard start(Network network, List<String> wrapper, List<String> command) throws Exception {
        List<String> all = new ArrayList<>(wrapper);
        all.addAll(List.of(binary().toString(), "--interface", "e0", "--address", Network.VIRTUAL_IP + "/24", "--"));
        all.addAll(command);
        return new Guard(network.start(
                new ProcessBuilder(Network.in(network.server(), all)).redirectError(ProcessBuilder.Redirect.DISCARD)));
    }

    static Path binary() {
        Path binary = Path.of(
                System.getProperty("mfsha.root"), System.getProperty("mfsha.guard", "build/native/mfsha-guard"));
        assertThat(Files.isExecutable(binary))
                .as("%s is missing: run make build", binary)
                .isTrue();
        return binary;
    }

    /** Sends the lines in one write, so that the guard executes them without a pause. */
    void send(String... lines) throws IOException {
        commands.write((String.join("\n", lines) + "\n").getBytes(StandardCharsets.UTF_8));
        commands.flush();
    }

    /** Returns a command whose argument is a lease expiry time {@code millis} milliseconds from now. */
    static String leaseCommand(String command, long millis) {
        return command + " " + (org.mfsha.linux.BootClock.nanos() + millis * 1_000_000);
    }

    void sendLease(String command, long millis) throws IOException {
        send(leaseCommand(command, millis));
    }

    /** Makes the current lease expire shortly, and waits until the guard has suspended its child. */
    void expireLease() throws Exception {
        sendLease("shorten", 100);
        // The suspension comes first if the time has passed when the guard reads the command.
        assertThat(List.of(nextEvent(), nextEvent()))
                .anyMatch(event -> event.startsWith("shortened "))
                .anyMatch(event -> event.startsWith("suspended lease "));
    }

    void serve(long leaseMillis) throws Exception {
        sendLease("serve", leaseMillis);
        assertThat(nextEvent()).isEqualTo("serving");
    }

    /** Waits for the guard's next event and returns it, or "(end)" at the end of its output. */
    String nextEvent() throws InterruptedException {
        Optional<String> event = events.poll(60, TimeUnit.SECONDS);
        assertThat(event).as("guard event within one minute").isNotNull();
        return event.orElse("(end)");
    }

    boolean isQuietFor(long millis) throws InterruptedException {
        return events.poll(millis, TimeUnit.MILLISECONDS) == null;
    }

    void closeInput() throws IOException {
        commands.close();
    }

    Process process() {
        return process;
    }

    long childPid() {
        return childPid;
    }

    boolean childIsStopped() throws IOException {
        return Files.readString(Path.of("/proc/" + childPid + "/stat"))
                .replaceFirst(".*\\) ", "")
                .startsWith("T");
    }

    /**
     * Waits until the child is stopped. The guard sends the signal before it reports the event, but the kernel delivers
     * it only when the child is next scheduled.
     */
    void awaitChildStopped() throws Exception {
        org.mfsha.linux.Await.until("the child is stopped", this::childIsStopped);
    }

    boolean childHasExited() {
        return ProcessHandle.of(childPid).map(p -> !p.isAlive()).orElse(true);
    }

    private void read(BufferedReader reader) {
        try (reader) {
            for (Optional<String> line = line(reader); line.isPresent(); line = line(reader)) {
                events.add(line);
            }
        } catch (IOException e) {
            events.add(Optional.of("(unreadable: " + e + ")"));
        }
        events.add(Optional.empty());
    }

    private static Optional<String> line(BufferedReader reader) throws IOException {
        return Optional.ofNullable(reader.readLine());
    }

    @Override
    public void close() {
        process.destroyForcibly();
        tracer.ifPresent(ProcessHandle::destroyForcibly); // A blocked guard cannot exit before its tracer.
    }
}
