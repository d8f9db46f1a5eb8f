package org.mfsha.lab.watch;

import java.io.IOException;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.mfsha.lab.Lab;
import org.mfsha.lab.system.HostProcess;
import org.mfsha.lab.system.ProcFs;

/**
 * Finds the hosts that can currently serve clients: mfsmaster is running and listening, and the host holds the virtual
 * IP.
 */
public final class ServingHosts {
    /** Index of the flags in {@code stat}: the ninth field (proc(5)), counted from the third. */
    private static final int FLAGS = 6;

    /** From linux/sched.h. */
    private static final long PF_EXITING = 0x4;

    private static final long SIGKILL = 1L << (9 - 1);

    private ServingHosts() {}

    /** Returns those of the given hosts that are serving. */
    public static List<String> among(Lab lab, List<String> hosts) throws IOException {
        Map<String, String> byNamespace = new HashMap<>();
        for (String host : hosts) {
            Object inode = Files.getAttribute(lab.host(host).namespace().path(), "unix:ino");
            byNamespace.put("net:[" + inode + "]", host);
        }
        List<String> serving = new ArrayList<>();
        for (long pid : ProcFs.pids()) {
            boolean master = ProcFs.text(pid, "comm")
                    .filter(name -> name.strip().equals("mfsmaster"))
                    .isPresent();
            if (master) {
                Optional.ofNullable(byNamespace.get(ProcFs.link(pid, "ns/net").orElse("")))
                        .filter(host -> !serving.contains(host)
                                && isServing(pid, lab.spec().ports().clients()))
                        .ifPresent(serving::add);
            }
        }
        return serving;
    }

    /**
     * Checks the listening socket last, because the kernel scans all connections of the machine to produce the TCP
     * table.
     */
    private static boolean isServing(long pid, int port) {
        return HostProcess.read(pid).filter(process -> process.state() != 'T').isPresent()
                && !isKilled(pid)
                && ProcFs.text(pid, "net/fib_trie")
                        .filter(routes -> routes.contains("-- " + Lab.VIRTUAL_IP + "\n"))
                        .isPresent()
                && HostProcess.isListening(pid, port);
    }

    /**
     * Returns whether a process has a pending SIGKILL or is exiting. It can no longer act, even if its exit is slow on
     * a busy machine.
     */
    static boolean isKilled(long pid) {
        boolean signalled = ProcFs.text(pid, "status").stream()
                .flatMap(String::lines)
                .filter(line -> line.startsWith("SigPnd:") || line.startsWith("ShdPnd:"))
                .anyMatch(line -> (Long.parseUnsignedLong(line.split("\\s+", 2)[1], 16) & SIGKILL) != 0);
        boolean exiting = ProcFs.statFromState(pid)
                .filter(stat -> (Long.parseLong(stat.get(FLAGS)) & PF_EXITING) != 0)
                .isPresent();
        return signalled || exiting;
    }
}
