package org.mfsha.node.storage;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.mfsha.moosefs.files.DurableFile;

/** Persists the election settings that this voter last used. Not thread-safe. */
public final class ElectionSettingsFile {
    private static final String HEADER = "mfsha election-settings 1";
    private static final String LEASE = "lease ";
    private static final String VOTERS = "voters ";

    private final Path file;

    public ElectionSettingsFile(Path file) {
        this.file = file;
    }

    /** Returns the file of the node with the given DATA_PATH. */
    public static ElectionSettingsFile in(Path dataPath) {
        return new ElectionSettingsFile(dataPath.resolve("election-settings"));
    }

    /** Returns the path of the file. */
    public Path path() {
        return file;
    }

    /**
     * Returns the last saved settings, or empty if none have been saved.
     *
     * @throws IOException if the file is corrupt
     */
    public Optional<ElectionSettings> load() throws IOException {
        try {
            Optional<List<String>> lines = DurableFile.read(file);
            return lines.isEmpty() ? Optional.empty() : Optional.of(parse(lines.get()));
        } catch (IOException e) {
            throw new IOException(
                    e.getMessage() + "; delete it if CANDIDATES, WITNESSES and LEASE_MILLIS are unchanged since the"
                            + " last start",
                    e);
        }
    }

    private ElectionSettings parse(List<String> lines) throws IOException {
        boolean valid = lines.size() == 3
                && lines.get(0).equals(HEADER)
                && lines.get(1).startsWith(LEASE)
                && lines.get(2).startsWith(VOTERS);
        if (!valid) {
            throw new IOException(file + ": not a valid election settings file");
        }
        try {
            return new ElectionSettings(
                    List.of(lines.get(2).substring(VOTERS.length()).split(" ")),
                    Long.parseLong(lines.get(1).substring(LEASE.length())));
        } catch (NumberFormatException e) {
            throw new IOException(file + ": '" + lines.get(1) + "' does not contain a valid lease duration", e);
        }
    }

    /** Saves the settings and fsyncs them before returning. */
    public void save(ElectionSettings electionSettings) throws IOException {
        DurableFile.write(
                file,
                List.of(
                        HEADER,
                        LEASE + electionSettings.leaseMillis(),
                        VOTERS + String.join(" ", electionSettings.voters())));
    }
}
