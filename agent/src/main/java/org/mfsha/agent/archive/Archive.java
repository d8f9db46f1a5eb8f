package org.mfsha.agent.archive;

import java.io.Closeable;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.LongSummaryStatistics;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.mfsha.agent.store.DurableFile;
import org.mfsha.agent.store.LineageText;
import org.mfsha.linux.zstd.ZstdOutput;

/**
 * The files of an archive. What is in its place is whole: a file is written as {@value #UNFINISHED}, made durable and renamed,
 * and goes the other way when it is deleted. Nothing is remembered from one call to the next. Only one thread may write.
 *
 * @param root where it is
 * @param pause called before each block of compressed output is written
 */
public record Archive(Path root, Pause pause) {
    private static final String UNFINISHED = "unfinished";
    private static final String LINEAGE = "lineage";
    private static final Pattern EPOCH = Pattern.compile("epoch-([0-9]+)-([0-9]+)");

    /** Some 15 to 25 MB of text, read in less than a second: so many changes do not wait for their time. */
    public static final long CHANGES_PER_FILE = 250_000;

    /** What was before is in the directories of earlier epochs. */
    private static final int EPOCHS_PER_LINEAGE = 48;

    /** Lets the owner of the archive suspend compression, which takes a CPU for seconds to minutes. */
    public interface Pause {
        /**
         * Returns when compression may continue.
         *
         * @throws IOException to abort the file that is being written
         */
        void await() throws IOException;
    }

    /** An archive that is written without pauses. */
    public Archive(Path root) {
        this(root, () -> {});
    }

    private interface Content {
        /** Writes it, and tells where the file belongs. */
        Path write(OutputStream out) throws IOException;
    }

    /** Everything in it; a directory that is not there is an empty archive. Changes nothing. */
    public Catalogue read() throws IOException {
        List<Segment> segments = new ArrayList<>();
        List<Branch> known = new ArrayList<>();
        List<String> problems = new ArrayList<>();
        for (Path directory : list(root)) {
            Matcher name = EPOCH.matcher(directory.getFileName().toString());
            if (name.matches()) {
                long epoch = Long.parseLong(name.group(1));
                long metadataId = Long.parseUnsignedLong(name.group(2));
                for (Path file : list(directory)) {
                    Segment.named(metadataId, epoch, file).ifPresent(segments::add);
                }
                Path lineage = directory.resolve(LINEAGE);
                try {
                    List<String> lines =
                            DurableFile.read(lineage).orElseThrow(() -> new IOException(lineage + ": missing"));
                    known.add(new Branch(metadataId, LineageText.parse(lineage, lines)));
                } catch (IOException e) {
                    problems.add(e.getMessage() + "; epoch " + epoch + " is known from later ones only");
                }
            }
            for (FormerLayout.Label label : FormerLayout.read(directory, problems)) {
                segments.add(label.segment());
                known.add(label.branch());
            }
        }
        return new Catalogue(root, segments, known, problems);
    }

    /**
     * Adds what is missing of an image, and nothing twice: changes after what is there, and the base only where nothing else
     * leads to the end.
     *
     * @return whether everything the image leads to can be restored from the archive now
     */
    public boolean absorb(Timeline image) throws IOException {
        long end = image.segments().stream().mapToLong(Segment::next).max().orElse(0);
        Segment base = image.bases().getLast();
        while (true) {
            Timeline own = read().of(image.branch());
            Optional<Long> missing = own.missing(image);
            if (missing.isPresent()) {
                add(
                        image.slices(missing.get(), missing.get() + CHANGES_PER_FILE)
                                .getFirst(),
                        own.branch());
            } else if (own.baseFor(end).isPresent()) {
                return true;
            } else if (own.bases().stream().anyMatch(known -> known.first() == base.first())) {
                return false; // After a hole in the changes only a newer base can help.
            } else {
                add(base, own.branch());
            }
        }
    }

    /** Adds a base of a history. */
    public void add(Segment base, Branch branch) throws IOException {
        add(new Timeline.Slice(base, base.first(), base.next()), branch);
    }

    void add(Timeline.Slice slice, Branch branch) throws IOException {
        Segment from = slice.segment();
        var times = new LongSummaryStatistics();
        write(out -> {
            if (from.isBase()) {
                from.copy(out);
                times.accept(from.latest());
            } else {
                from.read(slice.from(), slice.until(), change -> {
                    out.write(change.bytes());
                    change.seconds().ifPresent(times);
                    return true;
                });
            }
            long latest = Math.max(0, times.getMax()); // Where no change has a time.
            long earliest = Math.min(latest, times.getMin());
            return place(from.cut(slice.from(), slice.until(), earliest, latest), branch);
        });
    }

    /** Where a segment belongs. Its directory is there then, and tells which epochs came before. */
    Path place(Segment segment, Branch branch) throws IOException {
        Path directory = Files.createDirectories(root.resolve(String.format(
                Locale.ROOT, "epoch-%06d-%s", segment.epoch(), Long.toUnsignedString(segment.metadataId()))));
        DurableFile.write(
                directory.resolve(LINEAGE),
                LineageText.lines(branch.lineage().upTo(segment.epoch()).latest(EPOCHS_PER_LINEAGE)));
        DurableFile.force(root);
        return directory.resolve(segment.name());
    }

    /** Puts a compressed file in the place of a file. A crash leaves at least one of them. */
    public void compress(Path file) throws IOException {
        write(out -> {
            Files.copy(file, out);
            return file.resolveSibling(file.getFileName() + ".zst");
        });
        Files.delete(file);
    }

    private void write(Content content) throws IOException {
        Path unfinished = Files.createDirectories(root).resolve(UNFINISHED);
        delete(unfinished);
        try {
            Path place;
            try (OutputStream out = new ZstdOutput(pausable(Files.newOutputStream(unfinished)))) {
                place = content.write(out);
            }
            DurableFile.force(unfinished);
            Files.move(unfinished, place, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
            DurableFile.force(place.getParent());
        } finally {
            Files.deleteIfExists(unfinished);
        }
    }

    private OutputStream pausable(OutputStream file) {
        return new FilterOutputStream(file) {
            @Override
            public void write(byte[] bytes, int offset, int length) throws IOException {
                pause.await();
                out.write(bytes, offset, length);
            }
        };
    }

    /** Keeps everything where it is while this is open; waits until what is being given up is gone. */
    public Closeable keep() throws IOException {
        FileChannel channel = lockFile();
        channel.lock(0, Long.MAX_VALUE, true);
        return channel;
    }

    /** What must not be done while somebody reads. */
    public interface Work {
        void run() throws IOException;
    }

    /** Does something unless somebody reads at the moment: a restore is not robbed of what it needs. */
    public void unlessRead(Work work) throws IOException {
        try (FileChannel channel = lockFile()) {
            if (channel.tryLock() != null) {
                work.run();
            }
        } catch (OverlappingFileLockException _) {
            // Somebody in this process reads.
        }
    }

    private FileChannel lockFile() throws IOException {
        return FileChannel.open(
                Files.createDirectories(root).resolve("lock"),
                StandardOpenOption.CREATE,
                StandardOpenOption.READ,
                StandardOpenOption.WRITE);
    }

    /** Deletes a file or a directory. */
    public void remove(Path path) throws IOException {
        Path unfinished = root.resolve(UNFINISHED);
        delete(unfinished);
        Files.move(path, unfinished, StandardCopyOption.ATOMIC_MOVE);
        delete(unfinished);
    }

    /** Deletes the directories of epochs that nothing is left of. */
    public void removeEmpty() throws IOException {
        for (Path directory : list(root)) {
            if (list(directory).equals(List.of(directory.resolve(LINEAGE)))) {
                remove(directory);
            }
        }
    }

    /** When a file was last written to, seconds since 1970. */
    public static long modified(Path file) throws IOException {
        return Files.getLastModifiedTime(file).to(TimeUnit.SECONDS);
    }

    /** What is in a directory, by name; nothing when there is no such directory. */
    public static List<Path> list(Path directory) throws IOException {
        if (!Files.isDirectory(directory)) {
            return List.of();
        }
        try (Stream<Path> entries = Files.list(directory)) {
            return entries.sorted().toList();
        }
    }

    /** Deletes a file, or a directory with all that is in it, if it is there. */
    public static void delete(Path tree) throws IOException {
        if (Files.exists(tree)) {
            try (Stream<Path> files = Files.walk(tree)) {
                for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                    Files.deleteIfExists(file);
                }
            }
        }
    }
}
