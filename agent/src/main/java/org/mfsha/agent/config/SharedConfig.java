package org.mfsha.agent.config;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.ArrayList;
import java.util.Base64;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.mfsha.moosefs.config.MasterConfigFile;

/**
 * The MooseFS configuration that all candidates share: the {@link SettingsFile}s without the host-specific keys. Immutable.
 *
 * @param version orders the configurations that were applied to the cluster; 0 for the files of one host that have never been
 *     applied. The upper bits are the {@link #generation}, and the lower ones break the tie between concurrent operators
 * @param texts the content of each file, as ISO 8859-1; empty for a missing file. It contains passwords
 */
public record SharedConfig(long version, Map<SettingsFile, String> texts) {
    private static final int DIGEST_BITS = 24;

    /** Copies the map, which must have every file. */
    public SharedConfig {
        texts = Map.copyOf(texts);
        if (version < 0 || texts.size() != SettingsFile.values().length) {
            throw new IllegalArgumentException("incomplete MooseFS configuration of version " + version);
        }
    }

    /** Reads this host's files. The version is 0. */
    public static SharedConfig read(Path masterCfg) throws IOException {
        Map<SettingsFile, String> texts = new EnumMap<>(SettingsFile.class);
        for (SettingsFile file : SettingsFile.values()) {
            texts.put(file, file.read(masterCfg).orElse(""));
        }
        texts.put(
                SettingsFile.MASTER,
                MasterConfigFile.parse(texts.get(SettingsFile.MASTER))
                        .without(SettingsFile::isHostSpecific)
                        .text());
        return new SharedConfig(0, texts);
    }

    /** The number by which operators know a version: 1 for the first one that was applied. */
    public static long generation(long version) {
        return version >>> DIGEST_BITS;
    }

    /** The same files as the successor of a version. */
    public SharedConfig after(long previous) {
        return new SharedConfig((generation(previous) + 1) << DIGEST_BITS | digest() >>> (64 - DIGEST_BITS), texts);
    }

    /** The content of one file. */
    public String text(SettingsFile file) {
        return texts.get(file);
    }

    /** The complete mfsmaster.cfg of a host, given that host's own file. */
    public MasterConfigFile masterCfg(MasterConfigFile local) {
        return MasterConfigFile.parse(text(SettingsFile.MASTER)).plus(local, SettingsFile::isHostSpecific);
    }

    /** The files whose meaning differs; comments and spacing do not count. */
    public List<SettingsFile> differences(SharedConfig other) {
        return Stream.of(SettingsFile.values())
                .filter(file -> !file.essence(text(file)).equals(file.essence(other.text(file))))
                .toList();
    }

    /** Equal for configurations without {@link #differences}. */
    public long digest() {
        return digest(Stream.of(SettingsFile.values())
                .map(file -> file.essence(text(file)))
                .toList()
                .toString());
    }

    /** The first 64 bits of a text's SHA-256. */
    public static long digest(String text) {
        try {
            return ByteBuffer.wrap(MessageDigest.getInstance("SHA-256").digest(text.getBytes(StandardCharsets.UTF_8)))
                    .getLong();
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every Java runtime has SHA-256", e);
        }
    }

    /** The form for disk and network: the version, then one line for each file. */
    public List<String> encode() {
        List<String> lines = new ArrayList<>(List.of(Long.toString(version)));
        for (SettingsFile file : SettingsFile.values()) {
            lines.add(file.usualName() + " "
                    + Base64.getEncoder().encodeToString(text(file).getBytes(StandardCharsets.ISO_8859_1)));
        }
        return lines;
    }

    /**
     * The inverse of {@link #encode}.
     *
     * @throws IOException if the lines are not a complete configuration
     */
    public static SharedConfig decode(List<String> lines) throws IOException {
        try {
            Map<SettingsFile, String> texts = new EnumMap<>(SettingsFile.class);
            for (String line : lines.subList(1, lines.size())) {
                String[] fields = line.split(" ", -1);
                String text = new String(Base64.getDecoder().decode(fields[1]), StandardCharsets.ISO_8859_1);
                SettingsFile.named(fields[0]).ifPresent(file -> texts.put(file, text));
            }
            return new SharedConfig(Long.parseLong(lines.getFirst()), texts);
        } catch (IllegalArgumentException | IndexOutOfBoundsException e) {
            throw new IOException("invalid encoding of the MooseFS configuration", e);
        }
    }

    /** Omits the texts, which contain passwords. */
    @Override
    public String toString() {
        return "MooseFS configuration " + generation(version);
    }

    /** Whether mfsmaster replays the same changelog to another state with the other configuration (filesystem.c, fsnodes_unlink, 4.57.5). */
    public boolean replaysDifferentlyFrom(SharedConfig other) {
        return !keepsEmptyFilesInTrash().equals(other.keepsEmptyFilesInTrash());
    }

    private String keepsEmptyFilesInTrash() {
        return MasterConfigFile.parse(text(SettingsFile.MASTER))
                .value("KEEP_EMPTY_FILES_IN_TRASH")
                .orElse("0");
    }
}
