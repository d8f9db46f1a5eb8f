package org.mfsha.lab.load;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import org.mfsha.lab.ClientTools;
import org.mfsha.lab.load.FileOperation.Kind;
import org.mfsha.lab.load.ImageHistory.Versions;
import org.mfsha.lab.system.Parallel;

/**
 * Overwrites disk images and databases with fsync, while another thread rotates snapshots of their directory. The
 * databases are also truncated. Snapshots are so frequent that most writes make mfsmaster duplicate a chunk.
 */
final class ImageLoad extends Load {
    private static final int MIN_SNAPSHOTS = 2;
    private static final int MAX_SNAPSHOTS = 10;
    private static final Duration WRITE_INTERVAL = Duration.ofMillis(400);
    private static final Duration SNAPSHOT_INTERVAL = WRITE_INTERVAL.multipliedBy(ImageHistory.CHUNKS);

    private final ClientTools tools;
    private final String directory;
    private final LoadVerifier names;
    private final List<ImageHistory> images = new ArrayList<>();

    /** The barrier separates the accesses of the snapshot thread from those of the checks. */
    private final List<Snapshot> snapshots = new ArrayList<>();

    private int snapshotCount;
    private int checkedCount;

    /** @param versions for each image, the versions that it had while the snapshot was taken */
    private record Snapshot(int number, String path, List<Versions> versions) {}

    /**
     * Creates the images in an existing directory, and starts their writers.
     *
     * @param mounts the images are distributed over these; the first must be on the host of the tools
     * @param count the number of images; half of them are databases
     */
    ImageLoad(
            ClientTools tools,
            List<Path> mounts,
            String directory,
            int count,
            long seed,
            LoadBarrier barrier,
            Consumer<Completion> observer)
            throws IOException {
        super(mounts.getFirst(), barrier, observer);
        this.tools = tools;
        this.directory = directory;
        this.names = new LoadVerifier(directory, 1);
        // Without the trash, the removal of a snapshot frees its chunks.
        tools.run("mfssettrashtime", "0", runner().resolve(directory).toString());
        mkdir(directory + "/live");
        SplittableRandom random = new SplittableRandom(seed);
        for (int i = 0; i < count; i++) {
            boolean database = i >= count / 2;
            ImageHistory image = new ImageHistory(directory + "/live/" + (database ? "database" : "disk") + i);
            images.add(image);
            Files.createFile(runner().resolve(image.path()));
            Writer writer = new Writer(
                    new OperationRunner(mounts.get(i % mounts.size()), ledger()), image, database, random.split());
            for (int block = 0; block < ImageHistory.BLOCKS; block++) {
                writer.write(block);
            }
            // Unequal intervals keep the writers from acting at the same instant.
            startWorker("image-" + i, WRITE_INTERVAL.plusMillis(7L * i), writer::iterate, writer::close);
        }
        startWorker("snapshots", SNAPSHOT_INTERVAL, this::rotateSnapshots);
    }

    /**
     * Removes the snapshots that a check has read. If no check comes for a long time, it keeps the oldest ones, which
     * are closest to the fault, and the newest ones.
     */
    private void rotateSnapshots() {
        int number = snapshotCount++;
        String path = directory + "/snapshot" + number;
        List<Integer> first = images.stream().map(ImageHistory::completed).toList();
        if (runner().run(
                        FileOperation.on(Kind.SNAPSHOT, path),
                        () -> tools.run("mfsmakesnapshot", absolute(directory + "/live"), absolute(path)))) {
            List<Versions> versions = new ArrayList<>();
            images.forEach(image -> versions.add(image.versionsSince(first.get(versions.size()))));
            snapshots.addLast(new Snapshot(number, path, versions));
        }
        while (snapshots.size() > MIN_SNAPSHOTS && snapshots.getFirst().number() < checkedCount) {
            removeSnapshot(0);
        }
        if (snapshots.size() > MAX_SNAPSHOTS) {
            removeSnapshot(MAX_SNAPSHOTS - MIN_SNAPSHOTS);
        }
    }

    private void removeSnapshot(int index) {
        String path = snapshots.remove(index).path();
        runner().run(FileOperation.on(Kind.RMDIR, path), () -> tools.run("mfsrmsnapshot", absolute(path)));
    }

    private String absolute(String path) {
        return runner().resolve(path).toString();
    }

    /** Reads every image and every snapshot, and returns the defects not reported before. The load must be paused. */
    List<Anomaly> check(Path mount) throws IOException, InterruptedException {
        List<Anomaly> anomalies = new ArrayList<>(names.run(mount, ledger()));
        snapshots.removeIf(snapshot -> ledger().isIndeterminate(snapshot.path())); // Its loss has been reported.
        anomalies.addAll(Parallel.collect(images, image -> {
            List<Anomaly> found = check(mount, image.path(), image.versionsSince(image.completed()));
            for (Snapshot snapshot : snapshots) {
                String path = image.path().replace(directory + "/live", snapshot.path());
                found.addAll(check(mount, path, snapshot.versions().get(images.indexOf(image))));
            }
            return found;
        }));
        checkedCount = snapshotCount;
        return anomalies;
    }

    static List<Anomaly> check(Path mount, String path, Versions versions) throws IOException {
        List<Anomaly> anomalies = new ArrayList<>();
        try (FileChannel file = FileChannel.open(mount.resolve(path))) {
            for (int block = 0; block < ImageHistory.BLOCKS; block++) {
                ByteBuffer data = ByteBuffer.allocate(ImageHistory.BLOCK_BYTES);
                file.read(data, ImageHistory.offset(block)); // The buffer keeps its zeros beyond the end of the file.
                versions.check(path, block, data.array()).ifPresent(anomalies::add);
            }
        }
        return anomalies;
    }

    /**
     * Writes to one chunk of an image after another. It keeps the file open, so a write starts with the request for the
     * chunk, even while the leader withholds its replies.
     */
    static final class Writer {
        private final OperationRunner mount;
        private final ImageHistory image;
        private final boolean truncates;
        private final SplittableRandom random;
        private Optional<FileChannel> open = Optional.empty();
        private int steps;

        Writer(OperationRunner mount, ImageHistory image, boolean truncates, SplittableRandom random) {
            this.mount = mount;
            this.image = image;
            this.truncates = truncates;
            this.random = random;
        }

        void iterate() {
            int chunk = steps++ % ImageHistory.CHUNKS;
            if (truncates && chunk == ImageHistory.CHUNKS - 2 && random.nextBoolean()) {
                int blocks = ImageHistory.BLOCKS - random.nextInt(1, 4); // Odd numbers cut within a chunk.
                change(image.startTruncation(blocks), file -> file.truncate(ImageHistory.offset(blocks)));
            } else {
                write(chunk * ImageHistory.BLOCKS_PER_CHUNK + random.nextInt(ImageHistory.BLOCKS_PER_CHUNK));
            }
        }

        void write(int block) {
            byte[] data = new FileContent(random.nextLong(), ImageHistory.BLOCK_BYTES, 1).record(0);
            change(
                    image.startWrite(block, data),
                    file -> file.write(ByteBuffer.wrap(data), ImageHistory.offset(block)));
        }

        private interface Change {
            void apply(FileChannel file) throws IOException;
        }

        private void change(FileOperation operation, Change change) {
            boolean acknowledged = mount.run(operation, () -> {
                if (open.isEmpty()) {
                    open = Optional.of(FileChannel.open(mount.resolve(image.path()), StandardOpenOption.WRITE));
                }
                change.apply(open.get());
                open.get().force(true);
            });
            image.complete(acknowledged);
            if (!acknowledged) {
                close(); // mfsmount repeats a write error until the file is closed.
            }
        }

        void close() {
            open.ifPresent(file -> closeSynced(file, image.path()));
            open = Optional.empty();
        }
    }
}
