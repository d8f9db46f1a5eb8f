package org.mfsha.lab.bench;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.mfsha.lab.Host;
import org.mfsha.lab.Installation;
import org.mfsha.lab.Lab;
import org.mfsha.lab.LabSpec;
import org.mfsha.lab.RecoveryWait;
import org.mfsha.lab.SmallSite;
import org.mfsha.lab.load.ColdOperation;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;

/**
 * Measures the stall on three hosts that are each a candidate, a chunkserver and a client. Every surviving host writes
 * to its own image as a virtual machine does: small blocks in several chunks, followed by fsync.
 *
 * @param copies the number of copies of each chunk
 * @param reconnectionDelay the chunkservers' {@code MASTER_RECONNECTION_DELAY} in seconds
 * @param files the number of generated files
 * @param plain whether this is the control: plain MooseFS on m1, whose master or host is started again at once
 */
record ConvergedTrial(
        Event event, int copies, int reconnectionDelay, int chunkserversPerHost, long files, boolean plain) {
    private static final int HOSTS = 3;

    private static final int CHUNKS = 4;
    private static final long CHUNK_BYTES = 64 << 20;
    private static final int BLOCK_BYTES = 4096;
    private static final Duration WRITE_INTERVAL = Duration.ofMillis(20);
    private static final Duration TIMEOUT = Duration.ofMinutes(3);

    /** The number of fsync calls, about a second's worth, that show that a writer is running. */
    private static final int PROGRESS = 50;

    /** The fault. */
    enum Event {
        SWITCHOVER,
        /** The leader's host is lost. */
        HOST_LOSS,
        STANDBY_LOSS
    }

    /** Creates a trial of mfsha with one chunkserver per host, in an empty file system. */
    ConvergedTrial(Event event, int copies, int reconnectionDelay) {
        this(event, copies, reconnectionDelay, 1, 0, false);
    }

    /** Starts the lab for this trial. */
    Lab start(LabSpec named) throws IOException, InterruptedException {
        LabSpec spec = named.withHosts(HOSTS, 0, 0, 0).withFiles(files);
        return Lab.up(plain ? spec.asBare() : spec, lab -> {
            SmallSite.installChunkservers(lab, chunkserversPerHost);
            for (Host host : lab.hosts()) {
                Path cfg = host.etc("mfschunkserver.cfg");
                Files.writeString(cfg, Files.readString(cfg).replace("_DELAY = 1", "_DELAY = " + reconnectionDelay));
            }
        });
    }

    /** Runs the trial in the lab from {@link #start}, and verifies the images through a new mount. */
    Result run(Lab lab, int run) throws IOException, InterruptedException, TimeoutException {
        String leader = plain ? "m1" : lab.awaitLeader(0, TIMEOUT).node();
        List<String> survivors = new ArrayList<>();
        for (Host host : lab.hosts()) {
            survivors.add(host.name());
            if (!plain && !host.name().equals(leader)) {
                lab.awaitHot(host.name(), TIMEOUT);
            }
        }
        lab.awaitChunkserverDisks(TIMEOUT);
        RecoveryWait.awaitSteadyState(lab, TIMEOUT);
        RecoveryWait.awaitAgent(lab, TIMEOUT);
        String victim = event == Event.HOST_LOSS ? leader : lab.otherCandidate(leader);
        if (event != Event.SWITCHOVER) {
            survivors.remove(victim);
        }
        List<Image> images = new ArrayList<>();
        Map<String, Long> slowest = new LinkedHashMap<>();
        try (var jobs = new SequentialJobs()) {
            for (String host : survivors) {
                images.add(new Image(lab, lab.host(host), copies));
                jobs.start(host, WRITE_INTERVAL, images.getLast()::write);
            }
            awaitProgress(images);
            RecoveryTrial.awaitPhase(run);
            long fault = System.nanoTime();
            inject(lab, victim);
            awaitProgress(images);
            RecoveryWait.awaitAgent(lab, TIMEOUT);
            awaitProgress(images);
            jobs.stop(TIMEOUT).forEach((host, completions) -> slowest.put(host, longestGapMillis(completions, fault)));
        }
        Path mount = lab.mountTemporarily(survivors.getFirst()).path();
        long wrong = 0;
        for (Image image : images) {
            wrong += image.closeAndCountWrongBlocks(mount);
        }
        return Result.ok(Map.of(
                "slowest_ms",
                slowest,
                "errors",
                wrong == 0 ? Map.of() : Map.of(ColdOperation.WRONG_CONTENT, wrong),
                "unfinished",
                0));
    }

    private void inject(Lab lab, String victim) throws IOException, InterruptedException, TimeoutException {
        if (event != Event.SWITCHOVER) {
            lab.powerOff(victim);
            if (plain && event == Event.HOST_LOSS) {
                lab.powerOn(victim);
            }
        } else if (plain) {
            lab.restartPlainMaster(TIMEOUT);
        } else {
            lab.switchover(Optional.empty());
        }
    }

    private static void awaitProgress(List<Image> images) throws IOException, InterruptedException, TimeoutException {
        Map<Image, Long> targets =
                images.stream().collect(Collectors.toMap(image -> image, image -> image.synced + PROGRESS));
        Await.until(
                "the writers to make progress",
                TIMEOUT,
                () -> targets.entrySet().stream().allMatch(target -> target.getKey().synced >= target.getValue()));
    }

    static long longestGapMillis(long[] completions, long sinceNanos) {
        return IntStream.range(1, completions.length)
                .filter(index -> completions[index] - sinceNanos > 0)
                .mapToLong(index -> TimeUnit.NANOSECONDS.toMillis(completions[index] - completions[index - 1]))
                .max()
                .orElseThrow();
    }

    /**
     * A sparse file that stays open. It is written from the end of each chunk, so that the chunks have their full size.
     */
    private static final class Image {
        private final String name;
        private final FileChannel channel;
        private volatile long synced;

        Image(Lab lab, Host host, int copies) throws IOException, InterruptedException {
            name = host.name() + ".raw";
            Path file =
                    Files.createFile(lab.mountTemporarily(host.name()).path().resolve(name));
            if (copies != Installation.COPIES) {
                Commands.run(host.namespace()
                        .inside(List.of(
                                host.moosefs().program("mfssetsclass").toString(), copies + "CP", file.toString())));
            }
            channel = FileChannel.open(file, StandardOpenOption.WRITE);
        }

        void write(long round) throws IOException {
            for (int chunk = 0; chunk < CHUNKS; chunk++) {
                channel.write(block(offset(chunk, round)), offset(chunk, round));
            }
            channel.force(false);
            synced = round + 1;
        }

        long closeAndCountWrongBlocks(Path mount) throws IOException {
            channel.close();
            long wrong = 0;
            try (FileChannel stored = FileChannel.open(mount.resolve(name))) {
                for (int chunk = 0; chunk < CHUNKS; chunk++) {
                    for (long round = synced - 1; round >= 0; round--) {
                        ByteBuffer found = ByteBuffer.allocate(BLOCK_BYTES);
                        stored.read(found, offset(chunk, round));
                        wrong += found.flip().equals(block(offset(chunk, round))) ? 0 : 1;
                    }
                }
            }
            return wrong;
        }

        private static long offset(int chunk, long round) {
            return (chunk + 1) * CHUNK_BYTES - BLOCK_BYTES - round * BLOCK_BYTES % CHUNK_BYTES;
        }

        private static ByteBuffer block(long offset) {
            return ByteBuffer.allocate(BLOCK_BYTES).putLong(0, ~offset);
        }
    }
}
