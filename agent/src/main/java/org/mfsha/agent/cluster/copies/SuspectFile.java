package org.mfsha.agent.cluster.copies;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.mfsha.moosefs.copies.SuspectCopies.Group;
import org.mfsha.moosefs.files.DurableFile;

/**
 * Stores the suspect copies for the time in which no agent runs. After the header, each line has chunkservers and
 * hexadecimal chunk IDs, such as {@code 10.0.0.1:9422,10.0.0.2:9422 1f,2a}.
 */
record SuspectFile(Path file) {
    private static final String HEADER = "mfsha suspect copies 1";

    static SuspectFile in(Path dataPath) {
        return new SuspectFile(dataPath.resolve("suspect-copies"));
    }

    /** Returns no group if the file does not exist. */
    List<Group> read() throws IOException {
        List<String> lines = DurableFile.read(file).orElse(List.of(HEADER));
        if (lines.isEmpty() || !lines.getFirst().equals(HEADER)) {
            throw new IOException(file + " does not start with \"" + HEADER + "\"");
        }
        List<Group> groups = new ArrayList<>();
        for (String line : lines.subList(1, lines.size())) {
            String[] fields = line.split(" ", -1);
            List<String> servers = List.of(fields[0].split(",", -1));
            try {
                if (fields.length != 2) {
                    throw new IllegalArgumentException("expected chunkservers and chunks");
                }
                groups.add(new Group(
                        servers,
                        Stream.of(fields[1].split(",", -1))
                                .map(id -> Long.parseLong(id, 16))
                                .toList()));
            } catch (IllegalArgumentException e) {
                throw new IOException(file + " has an invalid line: " + e.getMessage(), e);
            }
        }
        return groups;
    }

    /** Returns when the file was written, in milliseconds since 1970; 0 if it does not exist. */
    long storedAt() throws IOException {
        return Files.exists(file) ? Files.getLastModifiedTime(file).toMillis() : 0;
    }

    /** Creates no file without groups. An existing one stays, because its time shows that older files are outdated. */
    void write(List<Group> groups) throws IOException {
        if (groups.isEmpty() && Files.notExists(file)) {
            return;
        }
        Stream<String> lines = groups.stream()
                .map(group -> String.join(",", group.servers()) + " "
                        + group.chunks().stream().map(Long::toHexString).collect(Collectors.joining(",")));
        DurableFile.write(file, Stream.concat(Stream.of(HEADER), lines).toList());
    }
}
