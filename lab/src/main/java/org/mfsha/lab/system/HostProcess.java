package org.mfsha.lab.system;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Describes a process at the time when it was read from {@code /proc}.
 *
 * @param name the short name that the kernel reports ({@code comm})
 * @param state one letter, as in proc(5): R, S, D, T (stopped), Z
 * @param arguments the command line
 */
public record HostProcess(long pid, String name, char state, List<String> arguments) {
    private static final String ESTABLISHED = "01"; // proc_net_tcp in the kernel's documentation
    private static final String LISTENING = "0A";
    private static final int USER_TICKS_PER_SECOND = 100; // sysconf(_SC_CLK_TCK) on every Linux in use

    /** Reads the state of a process. Returns empty if the process has exited or is a zombie. */
    public static Optional<HostProcess> read(long pid) {
        Optional<List<String>> stat = ProcFs.statFromState(pid);
        Optional<String> name = ProcFs.text(pid, "comm");
        Optional<String> commandLine = ProcFs.text(pid, "cmdline");
        if (stat.isEmpty() || name.isEmpty() || commandLine.isEmpty()) {
            return Optional.empty();
        }
        char state = stat.get().getFirst().charAt(0);
        if (state == 'Z' || state == 'X') {
            return Optional.empty();
        }
        return Optional.of(new HostProcess(
                pid, name.get().strip(), state, List.of(commandLine.get().split("\0", -1))));
    }

    /** Returns whether any socket in the network namespace of a process listens on this TCP port. */
    public static boolean isListening(long pid, int port) {
        return tcp(pid).anyMatch(fields -> fields[3].equals(LISTENING) && port(fields[1]) == port);
    }

    /** Returns whether the network namespace of a process has an established TCP connection to this remote port. */
    public static boolean isConnected(long pid, int port) {
        return countConnections(pid, port) > 0;
    }

    /** Counts the established TCP connections to this remote port in the network namespace of a process. */
    public static long countConnections(long pid, int port) {
        return tcp(pid).filter(fields -> fields[3].equals(ESTABLISHED) && port(fields[2]) == port)
                .count();
    }

    private static Stream<String[]> tcp(long pid) {
        return ProcFs.text(pid, "net/tcp").stream()
                .flatMap(String::lines)
                .skip(1)
                .map(line -> line.strip().split(" +", 5));
    }

    private static int port(String address) {
        return Integer.parseInt(address.substring(address.indexOf(':') + 1), 16);
    }

    /** Returns the current resident memory in KiB, or 0 if the process has exited. */
    public long residentKib() {
        return ProcFs.text(pid, "status")
                .flatMap(status ->
                        status.lines().filter(line -> line.startsWith("VmRSS:")).findFirst())
                .map(line -> Long.parseLong(line.replaceAll("\\D", "")))
                .orElse(0L);
    }

    /** Returns the CPU time (user and system) used so far in milliseconds, or 0 if the process has exited. */
    public long cpuMillis() {
        return ProcFs.statFromState(pid)
                .map(stat ->
                        (Long.parseLong(stat.get(11)) + Long.parseLong(stat.get(12))) * 1000 / USER_TICKS_PER_SECOND)
                .orElse(0L);
    }
}
