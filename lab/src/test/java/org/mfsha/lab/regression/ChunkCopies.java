package org.mfsha.lab.regression;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeoutException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.mfsha.lab.Host;
import org.mfsha.lab.HostKind;
import org.mfsha.lab.Lab;
import org.mfsha.lab.failover.Cluster;
import org.mfsha.lab.system.Await;

/**
 * Inspects the chunk copies on the chunkservers' disks. A file {@code chunk_ID_VERSION.mfs} consists of a header of
 * 1024 or 4096 bytes, 4096 bytes of checksums, and blocks of 64 KiB (hddspacemgr.c, 3.0.117).
 */
final class ChunkCopies {
    private static final Pattern NAME = Pattern.compile("chunk_([0-9A-F]{16})_([0-9A-F]{8})\\.mfs");
    private static final int CHECKSUMS_BYTES = 4096;
    private static final int BLOCK_BYTES = 65_536;

    private final Lab lab;

    ChunkCopies(Lab lab) {
        this.lab = lab;
    }

    /** A copy of a chunk on one chunkserver. */
    record ChunkCopy(String server, long version, Path file) {
        /** Returns the data blocks, without the header and checksums. */
        byte[] content() throws IOException {
            byte[] all = Files.readAllBytes(file);
            int headerBytes = (all.length - CHECKSUMS_BYTES) % BLOCK_BYTES;
            return Arrays.copyOfRange(all, headerBytes + CHECKSUMS_BYTES, all.length);
        }

        @Override
        public String toString() {
            return server + " version " + version;
        }
    }

    /** Returns all copies on disk by chunk ID, including outdated and surplus ones. */
    Map<Long, List<ChunkCopy>> all() throws IOException {
        Map<Long, List<ChunkCopy>> all = new TreeMap<>();
        for (Host host : lab.hosts()) {
            if (host.kind() == HostKind.CHUNKSERVER) {
                for (Path file : files(host.var("hdd"))) {
                    Matcher name = NAME.matcher(file.getFileName().toString());
                    if (name.matches()) {
                        all.computeIfAbsent(Long.parseUnsignedLong(name.group(1), 16), _ -> new ArrayList<>())
                                .add(new ChunkCopy(host.name(), Long.parseLong(name.group(2), 16), file));
                    }
                }
            }
        }
        return all;
    }

    /** Describes each chunk that does not have exactly the given number of copies, all with the same version. */
    List<String> countOrVersionMismatches(int copies) throws IOException {
        return all().entrySet().stream()
                .filter(chunk -> chunk.getValue().size() != copies
                        || chunk.getValue().stream()
                                        .map(ChunkCopy::version)
                                        .distinct()
                                        .count()
                                != 1)
                .map(chunk -> "chunk " + chunk.getKey() + ": " + chunk.getValue())
                .toList();
    }

    /** Waits until every chunk has exactly the given number of copies, all with the same version. */
    void await(int copies) throws IOException, InterruptedException, TimeoutException {
        try {
            Await.until(
                    copies + " copies of each chunk",
                    Cluster.TIMEOUT,
                    () -> countOrVersionMismatches(copies).isEmpty());
        } catch (TimeoutException timeout) {
            TimeoutException detailed =
                    new TimeoutException(timeout.getMessage() + ": " + countOrVersionMismatches(copies));
            detailed.initCause(timeout);
            throw detailed;
        }
    }

    /** Describes each chunk whose copies differ in content. */
    List<String> contentMismatches() throws IOException {
        List<String> mismatches = new ArrayList<>();
        for (Map.Entry<Long, List<ChunkCopy>> chunk : all().entrySet()) {
            byte[] first = chunk.getValue().getFirst().content();
            for (ChunkCopy other : chunk.getValue()) {
                int offset = Arrays.mismatch(first, other.content());
                if (offset >= 0) {
                    mismatches.add("chunk " + chunk.getKey() + " differs at byte " + offset + " between its copies: "
                            + chunk.getValue());
                }
            }
        }
        return mismatches;
    }

    private static List<Path> files(Path disk) throws IOException {
        List<Path> found = new ArrayList<>();
        for (Path folder : listIfExists(disk)) {
            if (Files.isDirectory(folder)) {
                found.addAll(listIfExists(folder));
            }
        }
        return found;
    }

    private static List<Path> listIfExists(Path directory) throws IOException {
        try (Stream<Path> entries = Files.list(directory)) {
            return entries.collect(Collectors.toList());
        } catch (NoSuchFileException e) {
            return List.of();
        }
    }
}
