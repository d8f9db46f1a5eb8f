package org.mfsha.lab.watch;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import org.mfsha.lab.Host;
import org.mfsha.lab.HostKind;
import org.mfsha.lab.Lab;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;

/**
 * Detects whether two masters ever serve at the same time. It uses two methods, both independent of mfsha.
 *
 * <p>On the network, it captures every TCP data segment from or to the virtual IP, in the order in which the bridge
 * forwards them, and identifies hosts by MAC address.
 *
 * <p>On the hosts, including isolated ones, it polls for the virtual IP, a listening client port and a running
 * mfsmaster. The hosts cannot be sampled atomically, so they are sampled three times in a row: a host that serves in
 * the first and third samples is taken to have served during the second.
 */
public final class SplitBrainMonitor implements AutoCloseable {
    private static final Duration START_TIMEOUT = Duration.ofSeconds(10);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(25);

    private final Lab lab;
    private final List<String> candidates;
    private final long intervalMillis;
    private final CaptureParser captureParser;
    private final long tcpdumpPid;
    private final List<String> overlaps = new CopyOnWriteArrayList<>();
    private final Set<String> seenServing = ConcurrentHashMap.newKeySet();
    private final List<String> errors = new CopyOnWriteArrayList<>();
    private final Thread thread;
    private volatile boolean closed;

    private SplitBrainMonitor(Lab lab, Path capture, Duration interval) throws IOException, InterruptedException {
        Files.deleteIfExists(capture); // Do not parse the capture of an earlier lab.
        this.lab = lab;
        this.candidates = lab.hosts(HostKind.CANDIDATE).stream().map(Host::name).toList();
        this.intervalMillis = interval.toMillis();
        Map<String, String> hostByHardwareAddress = new LinkedHashMap<>();
        for (String host : candidates) {
            hostByHardwareAddress.put(hardwareAddress(lab, host), host);
        }
        this.captureParser = new CaptureParser(capture, hostByHardwareAddress);
        // A frame of 66 bytes has no payload. SYN and RST segments do not count as serving.
        List<String> command = new ArrayList<>(
                List.of("tcpdump -i br0 -Z root -l -n -tt -e -q -s 80 --immediate-mode".split(" ", -1)));
        // "and" and "or" have the same precedence (pcap-filter(7)).
        command.add("((src host " + Lab.VIRTUAL_IP + " and " + ports(lab, "src") + ") or (dst host "
                + Lab.VIRTUAL_IP + " and " + ports(lab, "dst")
                + ")) and greater 67 and tcp[tcpflags] & (tcp-syn|tcp-rst) = 0");
        this.tcpdumpPid = Commands.start(lab.bridgeNamespace().inside(command), capture);
        this.thread = Thread.ofPlatform().daemon().name("watch").start(this::pollHosts);
    }

    private static String ports(Lab lab, String direction) {
        return lab.spec().ports().all().stream()
                .map(port -> direction + " port " + port)
                .collect(Collectors.joining(" or ", "(", ")"));
    }

    /** Starts monitoring. The packet capture is written to the given file. */
    public static SplitBrainMonitor start(Lab lab, Path capture)
            throws IOException, InterruptedException, TimeoutException {
        return start(lab, capture, POLL_INTERVAL);
    }

    /**
     * Starts monitoring with a custom polling interval, which can reduce the overhead.
     *
     * @param interval the time between two polls of the hosts
     */
    public static SplitBrainMonitor start(Lab lab, Path capture, Duration interval)
            throws IOException, InterruptedException, TimeoutException {
        SplitBrainMonitor monitor = new SplitBrainMonitor(lab, capture, interval);
        Await.until(
                "tcpdump to start",
                START_TIMEOUT,
                () -> Files.exists(capture) && Files.readString(capture).contains("listening on"));
        return monitor;
    }

    /** Returns the MAC address of a host's interface. */
    public static String hardwareAddress(Lab lab, String host) throws IOException, InterruptedException {
        String[] fields = lab.host(host)
                .namespace()
                .ip("-oneline", "link", "show", "eth0")
                .split(" +");
        return fields[List.of(fields).indexOf("link/ether") + 1];
    }

    /**
     * Returns the hosts that served according to the packet capture, in order and without consecutive duplicates. A
     * host that is not a candidate is identified by its MAC address.
     */
    public synchronized List<String> servingSequence() throws IOException {
        return captureParser.served();
    }

    /** Returns one description for each time two hosts were able to serve simultaneously. */
    public List<String> overlaps() {
        if (!errors.isEmpty()) {
            throw new IllegalStateException("could not poll the hosts: " + errors);
        }
        return List.copyOf(overlaps);
    }

    /** Returns the hosts that were able to serve in any poll since the previous call. */
    public Set<String> takeSeenServing() {
        Set<String> seen = Set.copyOf(seenServing);
        seenServing.removeAll(seen);
        return seen;
    }

    private void pollHosts() {
        try {
            while (!closed) {
                List<String> first = serving();
                List<String> second = serving();
                List<String> third = second.equals(first) && first.size() < 2 ? first : serving();
                seenServing.addAll(second);
                for (String host : first) {
                    second.stream()
                            .filter(other -> !other.equals(host) && third.contains(host))
                            .forEach(other -> overlaps.add(host + " and " + other));
                }
                TimeUnit.MILLISECONDS.sleep(intervalMillis);
            }
        } catch (IOException | UncheckedIOException e) {
            errors.add(e.toString());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private List<String> serving() throws IOException {
        return ServingHosts.among(lab, candidates);
    }

    @Override
    public void close() throws IOException {
        closed = true;
        try {
            thread.join(START_TIMEOUT);
            Commands.tryRun(List.of("kill", Long.toString(tcpdumpPid)));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
