package org.mfsha.node.status;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.mfsha.moosefs.files.DurableFile;

/** Converts records to and from the lines of a state file: a header that names the format, then one JSON line each. */
public record StateFormat<R extends Record>(String header, Class<R> type) {
    /**
     * Returns the records of a file; none if it does not exist.
     *
     * @throws IOException also if the file is damaged or has another header
     */
    public List<R> read(Path file) throws IOException {
        List<String> lines = DurableFile.read(file).orElse(List.of(header));
        if (lines.indexOf(header) != 0) {
            throw new IOException("the first line is not '" + header + "'");
        }
        try {
            return lines.stream()
                    .skip(1)
                    .map(line -> RecordJson.parse(type, line))
                    .toList();
        } catch (IllegalArgumentException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    /** Returns the lines that the caller must write with {@link DurableFile}. */
    public List<String> lines(List<R> records) {
        return Stream.concat(Stream.of(header), records.stream().map(RecordJson::toLine))
                .toList();
    }
}
