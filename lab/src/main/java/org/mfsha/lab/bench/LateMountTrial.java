package org.mfsha.lab.bench;

import java.io.IOException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.mfsha.lab.Host;
import org.mfsha.lab.HostKind;
import org.mfsha.lab.Lab;
import org.mfsha.lab.LabException;
import org.mfsha.lab.LabSpec;
import org.mfsha.lab.RecoveryWait;
import org.mfsha.lab.load.CachedFile;
import org.mfsha.lab.load.CounterLoad;
import org.mfsha.lab.system.Parallel;

/**
 * Measures stale reads under flock(2). Several clients cache the same files, and are then cut off for different times.
 * The leader's host loses power, and client1 overwrites the files. The control is a {@link CounterLoad} without a
 * fault, which shows MooseFS's own race.
 */
final class LateMountTrial {
    /** The duration of the cut for each further client. The shortest ones end while the takeover is announced. */
    private static final List<Integer> CUT_SECONDS = List.of(60, 60, 60, 30, 30, 30, 6, 6, 6, 3, 3, 3);

    private static final int FILES = 48;

    /** With a third mount, each cache would be invalidated a whole turn before its next read. */
    private static final int CONTROL_MOUNTS = 2;

    private static final int DISCARD_PORT = 9;
    private static final Duration CONTROL_TIME = Duration.ofSeconds(4);
    private static final Duration TIMEOUT = Duration.ofMinutes(3);
    private static final long OLD = 1;
    private static final long NEW = 2;

    private record Read(CachedFile file, long nanos, boolean isStale) {}

    private LateMountTrial() {}

    static LabSpec spec(LabSpec named, boolean plain) {
        return plain
                ? named.asBare().withHosts(1, 0, 2, CONTROL_MOUNTS)
                : named.withHosts(2, 1, 2, 1 + CUT_SECONDS.size());
    }

    /**
     * Runs the trial in new labs, and returns the figures by the names of the labs. The takeovers follow each other,
     * but the cuts overlap to save time.
     */
    static Map<String, Object> run(Map<String, Lab> labs) throws IOException, InterruptedException, TimeoutException {
        Map<String, Object> controls = new LinkedHashMap<>();
        for (var lab : labs.entrySet()) {
            controls.put(lab.getKey(), control(lab.getValue()));
        }
        Map<String, List<Future<Map<String, Object>>>> readers = new LinkedHashMap<>();
        for (var lab : labs.entrySet()) {
            if (!lab.getValue().spec().bare()) {
                readers.put(lab.getKey(), startCuts(lab.getValue()));
            }
        }
        Map<String, Object> cuts = new LinkedHashMap<>();
        for (var system : readers.entrySet()) {
            List<Map<String, Object>> mounts = new ArrayList<>();
            for (var reader : system.getValue()) {
                mounts.add(result(reader));
            }
            cuts.put(system.getKey(), mounts);
        }
        return Map.of("control", controls, "cuts", cuts);
    }

    private static Map<String, Object> control(Lab lab) throws IOException, InterruptedException, TimeoutException {
        RecoveryWait.awaitAgent(lab, TIMEOUT);
        RecoveryWait.awaitSteadyState(lab, TIMEOUT);
        Map<String, Path> mounts = new LinkedHashMap<>();
        for (Host client : lab.hosts(HostKind.CLIENT).subList(0, CONTROL_MOUNTS)) {
            mounts.put(client.name(), lab.mount(client.name()));
        }
        long startNanos = System.nanoTime();
        try (var load = new CounterLoad(mounts, "control", Duration.ZERO, _ -> {})) {
            CounterLoad.Reads reads = load.awaitReads(System.nanoTime() + CONTROL_TIME.toNanos(), TIMEOUT);
            List<String> errors =
                    load.ledger().stats(startNanos, System.nanoTime()).errors();
            if (!errors.isEmpty()) {
                throw new LabException("the counters had errors without a fault: " + errors);
            }
            return counts(reads.total(), reads.corrected(), reads.lasting().size());
        }
    }

    /** Returns the readers of the clients, as soon as the one with the shortest cut has ended. */
    private static List<Future<Map<String, Object>>> startCuts(Lab lab)
            throws IOException, InterruptedException, TimeoutException {
        List<CachedFile> written = open(lab, "client1");
        overwrite(written, OLD);
        List<List<CachedFile>> cached = new ArrayList<>();
        for (int i = 0; i < CUT_SECONDS.size(); i++) {
            cached.add(open(lab, reader(i)));
            Parallel.collect(cached.getLast(), file -> List.of(file.read(0)));
        }
        String leader = ComparedClusters.leader(lab);
        lab.awaitHot(lab.otherCandidate(leader), TIMEOUT);
        fillArpCache(lab, lab.otherCandidate(leader));
        List<Future<Long>> returns = new ArrayList<>();
        for (int i = 0; i < CUT_SECONDS.size(); i++) {
            returns.add(cut(lab, reader(i), CUT_SECONDS.get(i)));
        }
        lab.powerOff(leader);
        overwrite(written, NEW);
        close(written);
        List<Future<Map<String, Object>>> readers = new ArrayList<>();
        for (int i = 0; i < CUT_SECONDS.size(); i++) {
            int index = i;
            readers.add(start(() -> read(cached.get(index), CUT_SECONDS.get(index), returns.get(index))));
        }
        result(readers.getLast());
        return readers;
    }

    /**
     * Makes a standby resolve the addresses of the clients, as any earlier traffic would. Its ARP requests after the
     * takeover would otherwise announce the virtual IP for some more seconds.
     */
    private static void fillArpCache(Lab lab, String standby) throws IOException, InterruptedException {
        try (DatagramSocket socket = lab.host(standby).namespace().call(DatagramSocket::new)) {
            for (Host client : lab.hosts(HostKind.CLIENT)) {
                socket.send(new DatagramPacket(new byte[1], 1, new InetSocketAddress(client.address(), DISCARD_PORT)));
            }
        }
    }

    private static String reader(int index) {
        return "client" + (index + 2);
    }

    /** Cuts a client off. The result is the time at which its link returned. Its ARP cache is not flushed. */
    private static Future<Long> cut(Lab lab, String client, int seconds) throws IOException, InterruptedException {
        lab.cut(client);
        return start(() -> {
            TimeUnit.SECONDS.sleep(seconds); // This is the fault.
            long returnNanos = System.nanoTime();
            lab.heal(client);
            return returnNanos;
        });
    }

    private static Map<String, Object> read(List<CachedFile> files, int cutSeconds, Future<Long> returnNanos)
            throws IOException, InterruptedException, TimeoutException {
        List<Read> reads = Parallel.collect(files, file -> {
            file.lockShared();
            boolean isStale = file.read(0) != NEW;
            return List.of(new Read(file, System.nanoTime(), isStale));
        });
        List<Read> stale = reads.stream().filter(Read::isStale).toList();
        long lasting = 0;
        for (Read read : stale) {
            lasting += read.file().staysBelow(NEW, read.nanos()) ? 1 : 0;
        }
        close(files);
        long firstNanos = reads.stream().mapToLong(Read::nanos).min().orElseThrow();
        Map<String, Object> figures = counts(reads.size(), stale.size() - lasting, lasting);
        figures.put("cut_seconds", cutSeconds);
        figures.put("wait_ms", TimeUnit.NANOSECONDS.toMillis(firstNanos - result(returnNanos)));
        return figures;
    }

    private static Map<String, Object> counts(long reads, long corrected, long lasting) {
        return new LinkedHashMap<>(Map.of("reads", reads, "corrected", corrected, "lasting", lasting));
    }

    private static List<CachedFile> open(Lab lab, String client) throws IOException, InterruptedException {
        Path mount = lab.mount(client);
        List<CachedFile> files = new ArrayList<>();
        for (int i = 0; i < FILES; i++) {
            files.add(new CachedFile(mount.resolve("file" + i)));
        }
        return files;
    }

    private static void overwrite(List<CachedFile> files, long value) throws IOException, InterruptedException {
        Parallel.collect(files, file -> {
            file.lock();
            file.write(0, value);
            file.unlock();
            return List.of();
        });
    }

    private static void close(List<CachedFile> files) throws IOException {
        for (CachedFile file : files) {
            file.close();
        }
    }

    private static <T> Future<T> start(Callable<T> work) {
        var task = new FutureTask<>(work);
        Thread.ofPlatform().daemon().name("late-mount").start(task);
        return task;
    }

    private static <T> T result(Future<T> task) throws IOException, InterruptedException, TimeoutException {
        try {
            return task.get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        } catch (ExecutionException failed) {
            throw new IOException("a client that was cut off failed: " + failed.getCause(), failed);
        }
    }
}
