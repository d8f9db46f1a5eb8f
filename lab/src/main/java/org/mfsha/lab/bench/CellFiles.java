package org.mfsha.lab.bench;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.DateTimeException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.mfsha.lab.LabException;
import org.mfsha.lab.control.JsonFields;
import org.mfsha.lab.system.Json;
import tools.jackson.core.JacksonException;

/** Stores each cell's trials in a JSON Lines file. The caller must be the only writer. */
record CellFiles(Path directory) {
    /**
     * Returns a cell's records, oldest first. An incomplete last line is moved to {@code NAME.torn}, with a message.
     *
     * @throws LabException if a complete line is invalid
     */
    List<TrialRecord> read(Cell cell) throws IOException {
        Path file = file(cell);
        List<TrialRecord> records = new ArrayList<>();
        if (!Files.exists(file)) {
            return records;
        }
        byte[] bytes = Files.readAllBytes(file);
        int end = bytes.length;
        while (end > 0 && bytes[end - 1] != '\n') {
            end--;
        }
        if (end < bytes.length) {
            Path torn = directory.resolve(cell.file() + ".torn");
            Files.write(torn, Arrays.copyOfRange(bytes, end, bytes.length));
            try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
                channel.truncate(end);
            }
            System.out.println(
                    "The last line of " + file + " is incomplete, so its trial is repeated. The line is now in " + torn
                            + ", which you can delete.");
        }
        List<String> lines =
                new String(bytes, 0, end, StandardCharsets.UTF_8).lines().toList();
        for (int index = 0; index < lines.size(); index++) {
            try {
                JsonFields json = JsonFields.of(Json.parseObject(lines.get(index)));
                TrialRecord record = TrialRecord.of(json);
                if (json.text("cell").filter(cell.name()::equals).isPresent()) {
                    records.add(record);
                }
            } catch (JacksonException | IllegalArgumentException | DateTimeException invalid) {
                throw new LabException(
                        file + ":" + (index + 1) + ": invalid record; correct or delete this line: "
                                + invalid.getMessage(),
                        invalid);
            }
        }
        return records;
    }

    /** Appends a record, which is on disk when this method returns. */
    void append(Cell cell, TrialRecord record) throws IOException {
        Files.createDirectories(directory);
        Files.writeString(
                file(cell),
                Json.toLine(record.toJson(cell)) + "\n",
                StandardOpenOption.CREATE,
                StandardOpenOption.APPEND,
                StandardOpenOption.SYNC);
        try (FileChannel parent = FileChannel.open(directory)) {
            parent.force(true);
        }
    }

    private Path file(Cell cell) {
        return directory.resolve(cell.file() + ".jsonl");
    }
}
