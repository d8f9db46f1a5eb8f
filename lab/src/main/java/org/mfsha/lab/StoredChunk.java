package org.mfsha.lab;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeoutException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Gatherers;
import java.util.stream.IntStream;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;
import org.mfsha.lab.system.Parallel;

/**
 * Compares the copies of a chunk that mfsmaster lists with the files on the chunkservers' disks. It does not read
 * through a mount, because a read would make mfsmaster drop a false copy. Not thread-safe.
 *
 * @param file the path of the file that has the chunk
 * @param name the chunk's ID and version, as in the names of the chunk files
 * @param listed the valid copies and erasure-coded parts, each as {@code ADDRESS:PORT} or {@code ADDRESS:PORT part}
 * @param stored the files that have this ID and version, under the same keys
 */
public record StoredChunk(String file, String name, Set<String> listed, Map<String, Path> stored) {
    private static final Pattern FILE_INFO = Pattern.compile("(?m)^(?<file>\\S+):$"
            + "|chunk \\d+: (?<name>[0-9A-F]{16}_[0-9A-F]{8})"
            + "|(?:copy \\d+|(?<part>EC part \\w+)): (?<address>[0-9.]+:\\d+).*status:VALID");

    /** The first byte of the ID is 0 for a copy, and otherwise names a part (tools_diagtools.c, 4.59.2). */
    private static final Pattern CHUNK_FILE = Pattern.compile("chunk_(?<part>\\w{2})(?<name>\\w{14}_\\w{8})\\.mfs");

    private static final int FILES_PER_COMMAND = 25;
    private static final String PART = " part";
    private static final int DATA_PARTS = 4;

    /** A chunk file has a header that is shorter than a block, and then whole blocks (hddspacemgr.c, 4.59.2). */
    private static final int BLOCK_BYTES = 65_536;

    /** The size of one write to an image. */
    private static final int PAGE_BYTES = 4_096;

    /** Returns the chunks of these files. A file that has been removed meanwhile is omitted. */
    static List<StoredChunk> of(Lab lab, List<String> files) throws IOException, InterruptedException {
        ClientTools tools = new ClientTools(lab.host("client1"));
        List<String> outputs = Parallel.collect(
                files.stream().gather(Gatherers.windowFixed(FILES_PER_COMMAND)).toList(),
                some -> List.of(tools.tryRun("mfsfileinfo", some).output()));
        Matcher info = FILE_INFO.matcher(String.join("\n", outputs));
        Map<String, Map<String, Path>> disks = readDisks(lab);
        List<StoredChunk> chunks = new ArrayList<>();
        String file = "";
        while (info.find()) {
            if (info.group("file") != null) {
                file = info.group("file");
            } else if (info.group("name") != null) {
                String name = info.group("name");
                chunks.add(new StoredChunk(file, name, new TreeSet<>(), disks.getOrDefault(name, Map.of())));
            } else {
                chunks.getLast().listed().add(info.group("address") + (info.group("part") == null ? "" : PART));
            }
        }
        return chunks;
    }

    /** Returns {@link #stored} for the chunk with this {@link #name}, without asking mfsmaster. */
    static Map<String, Path> copiesOnDisks(Lab lab, String name) throws IOException {
        return readDisks(lab).getOrDefault(name, Map.of());
    }

    private static Map<String, Map<String, Path>> readDisks(Lab lab) throws IOException {
        Map<String, Map<String, Path>> chunks = new HashMap<>();
        for (ChunkserverInstance server : lab.allHosts().stream()
                .map(ChunkserverInstance::on)
                .flatMap(List::stream)
                .toList()) {
            String address = server.endpoint();
            try (DirectoryStream<Path> folders = Files.newDirectoryStream(server.disk(), "??")) {
                for (Path folder : folders) {
                    try (DirectoryStream<Path> files = Files.newDirectoryStream(folder)) {
                        for (Path file : files) {
                            Matcher name = CHUNK_FILE.matcher(file.getFileName().toString());
                            if (name.matches()) {
                                chunks.computeIfAbsent("00" + name.group("name"), _ -> new TreeMap<>())
                                        .put(address + (name.group("part").equals("00") ? "" : PART), file);
                            }
                        }
                    }
                }
            }
        }
        return chunks;
    }

    /**
     * Checks all chunks below some directories, which may be in use. Writes, replications and repairs cause temporary
     * differences, so only a defect that lasts for the whole timeout counts. The {@link LostChunk} is not a defect
     * while it has neither a listed nor a stored copy.
     *
     * @param directories relative to the mount point
     * @return a description of each defect
     */
    public static List<String> findDefects(Lab lab, List<String> directories, Duration timeout)
            throws IOException, InterruptedException {
        Path mount = lab.mount("client1");
        List<String> find = new ArrayList<>(List.of("find"));
        directories.forEach(directory -> find.add(mount.resolve(directory).toString()));
        find.addAll(List.of("-type", "f", "-size", "+0"));
        // find also reports the entries that are removed while it runs.
        List<StoredChunk> chunks = of(
                lab,
                Commands.tryRun(find)
                        .output()
                        .lines()
                        .filter(line -> line.startsWith(mount.toString()))
                        .toList());
        if (chunks.isEmpty()) {
            throw new LabException("mfsfileinfo showed no chunk in " + directories);
        }
        Optional<String> lost = LostChunk.of(lab);
        Map<String, String> defects = defects(chunks, lost);
        List<String> files = chunks.stream()
                .filter(chunk -> defects.containsKey(chunk.toString()))
                .map(StoredChunk::file)
                .distinct()
                .toList();
        try {
            Await.until("intact chunks", timeout, () -> {
                if (!defects.isEmpty()) {
                    defects.keySet().retainAll(defects(of(lab, files), lost).keySet());
                }
                return defects.isEmpty();
            });
        } catch (TimeoutException _) {
            // The remaining defects are the result.
        }
        return defects.entrySet().stream()
                .map(defect -> defect.getKey().replace(mount + "/", "") + " " + defect.getValue())
                .toList();
    }

    private static Map<String, String> defects(List<StoredChunk> chunks, Optional<String> lost) throws IOException {
        Map<String, String> defects = new TreeMap<>();
        Map<List<Object>, Optional<String>> compared = new HashMap<>(); // Many snapshots can share one chunk.
        for (StoredChunk chunk : chunks) {
            boolean knownLoss =
                    lost.equals(Optional.of(chunk.name)) && chunk.listed.isEmpty() && chunk.stored.isEmpty();
            if (!knownLoss) {
                List<Object> key = List.of(chunk.name, chunk.listed, chunk.isInSnapshot());
                if (!compared.containsKey(key)) {
                    compared.put(key, chunk.defect());
                }
                compared.getOrDefault(key, Optional.empty()).ifPresent(defect -> defects.put(chunk.toString(), defect));
            }
        }
        return defects;
    }

    /** Describes why the chunk is unreadable, has a false copy, or has copies with different data. */
    Optional<String> defect() throws IOException {
        List<String> copies = listed.stream().filter(key -> !key.endsWith(PART)).toList();
        String locations = ": mfsmaster lists " + listed + ", and the disks have " + stored.keySet();
        if (copies.isEmpty() && listed.size() < DATA_PARTS) {
            return Optional.of("has no valid copy" + locations);
        }
        if (!stored.keySet().containsAll(listed)) {
            return Optional.of("has a false copy" + locations);
        }
        List<ByteBuffer> contents = new ArrayList<>();
        for (Map.Entry<String, Path> copy : stored.entrySet()) {
            if (copies.contains(copy.getKey())) {
                // A set would hash each byte, which is many times slower than a comparison.
                readData(copy.getValue())
                        .filter(data -> !contents.contains(data))
                        .ifPresent(contents::add);
            }
        }
        // A snapshot keeps the torn state of a write that was retried afterwards (docs/reference/moosefs-defects.md).
        int unconfirmedPages = isInSnapshot() ? 1 : 0;
        return contents.size() > 1 && differingPages(contents) > unconfirmedPages
                ? Optional.of("has copies with different data" + locations)
                : Optional.empty();
    }

    private boolean isInSnapshot() {
        return file.contains("/snapshot");
    }

    /** Counts the pages in which the copies differ. Beyond its end, a copy has zeros. */
    private static long differingPages(List<ByteBuffer> copies) {
        int length = copies.stream().mapToInt(ByteBuffer::remaining).max().orElse(0);
        return IntStream.iterate(0, at -> at < length, at -> at + PAGE_BYTES)
                .filter(at -> copies.stream().anyMatch(copy -> !page(copy, at).equals(page(copies.getFirst(), at))))
                .count();
    }

    private static ByteBuffer page(ByteBuffer copy, int offset) {
        return offset < copy.remaining()
                ? copy.slice(copy.position() + offset, PAGE_BYTES)
                : ByteBuffer.allocate(PAGE_BYTES);
    }

    private static Optional<ByteBuffer> readData(Path file) throws IOException {
        try {
            byte[] bytes = Files.readAllBytes(file);
            return Optional.of(ByteBuffer.wrap(bytes).position(bytes.length % BLOCK_BYTES));
        } catch (NoSuchFileException _) {
            return Optional.empty(); // The chunkserver has just deleted the copy, or changed its version.
        }
    }

    @Override
    public String toString() {
        return "chunk " + name + " of " + file;
    }
}
