package org.mfsha.node.config;

import static java.util.Objects.requireNonNull;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.stream.Stream;
import org.mfsha.core.replica.SynchronousStandbys;
import org.mfsha.moosefs.config.MasterConfigFile;

/**
 * The MooseFS configuration that all candidates share: the {@link SettingsFile}s without the host-specific keys.
 * Immutable.
 *
 * @param version orders the cluster's configurations; 0 until the first leader has published its files. The upper bits
 *     are the {@link #generation}, the next 32 identify the content, and the lower bits break ties between concurrent
 *     changes
 * @param texts the content of each file, decoded as ISO 8859-1; an empty string for a missing file. May contain
 *     passwords
 */
public record SharedConfig(long version, Map<SettingsFile, String> texts) {
    private static final int TIE_BREAKER_BITS = 12;
    private static final int GENERATION_SHIFT = TIE_BREAKER_BITS + Integer.SIZE;

    /** Copies the map, which must have an entry for every file. */
    public SharedConfig {
        texts = Map.copyOf(texts);
        if (version < 0 || texts.size() != SettingsFile.values().length) {
            throw new IllegalArgumentException("incomplete MooseFS configuration with version " + version);
        }
    }

    /**
     * Reads this host's files. The version is 0.
     *
     * @throws IOException if a file is unreadable, or a setting in mfsmaster.cfg is too long
     */
    public static SharedConfig read(Path masterCfg) throws IOException {
        Map<SettingsFile, String> texts = new EnumMap<>(SettingsFile.class);
        for (SettingsFile file : SettingsFile.values()) {
            texts.put(file, file.read(masterCfg).orElse(""));
        }
        MasterConfigFile master = MasterConfigFile.parse(requireNonNull(texts.get(SettingsFile.MASTER)));
        OptionalInt overlong = master.overlongLine();
        if (overlong.isPresent()) {
            throw new IOException(masterCfg + ":" + overlong.getAsInt() + ": the line is longer than "
                    + MasterConfigFile.MAX_LINE_LENGTH + " characters; shorten it");
        }
        texts.put(
                SettingsFile.MASTER,
                master.without(SettingsFile::isHostSpecific).text());
        return new SharedConfig(0, texts);
    }

    /**
     * Returns the sequence number that is shown to operators for a version. The first leader's files are generation 0,
     * so every {@code mfsha apply} supersedes them.
     */
    public static long generation(long version) {
        return version >>> GENERATION_SHIFT;
    }

    /**
     * Returns a copy of this configuration whose version succeeds the given version. The tie-breaker is random, because
     * concurrent changes may differ only in the {@link SharedSettings} that accompany them.
     *
     * @param accountIds see {@link #digestWith}
     */
    public SharedConfig asSuccessorOf(long previous, String accountIds, SynchronousStandbys.Mode mode) {
        return inGeneration(generation(previous) + 1, accountIds, mode);
    }

    /** Returns a copy of this configuration with a positive version of generation 0. */
    public SharedConfig asFirstVersion(String accountIds, SynchronousStandbys.Mode mode) {
        return inGeneration(0, accountIds, mode);
    }

    private SharedConfig inGeneration(long generation, String accountIds, SynchronousStandbys.Mode mode) {
        int tieBreaker = new SecureRandom().nextInt(1, 1 << TIE_BREAKER_BITS);
        return new SharedConfig(
                generation << GENERATION_SHIFT
                        | Integer.toUnsignedLong(fingerprint(digestWith(accountIds), mode)) << TIE_BREAKER_BITS
                        | tieBreaker,
                texts);
    }

    /**
     * Returns whether a version stands for this {@link #digestWith} and for this replication mode. A node that has both
     * endangers no data by serving before it has fetched that version.
     */
    public static boolean isEquivalent(long version, long digest, SynchronousStandbys.Mode mode) {
        return (int) (version >>> TIE_BREAKER_BITS) == fingerprint(digest, mode);
    }

    private static int fingerprint(long digest, SynchronousStandbys.Mode mode) {
        return (int) digest ^ mode.name().hashCode();
    }

    /** Describes the lines that were removed and added since the other configuration, without secrets. */
    public List<String> changesSince(SharedConfig other) {
        List<String> changes = new ArrayList<>();
        for (SettingsFile file : differences(other)) {
            List<String> removed = new ArrayList<>(file.significantLines(other.text(file)));
            List<String> added = new ArrayList<>();
            for (String line : file.significantLines(text(file))) {
                if (!removed.remove(line)) {
                    added.add(line);
                }
            }
            removed.forEach(line -> changes.add(file.defaultName() + ": - " + file.redacted(line)));
            added.forEach(line -> changes.add(file.defaultName() + ": + " + file.redacted(line)));
            if (removed.isEmpty() && added.isEmpty()) {
                changes.add(file.defaultName() + ": the order of the lines changes");
            }
        }
        return changes;
    }

    /** Returns the content of one file. */
    public String text(SettingsFile file) {
        return requireNonNull(texts.get(file));
    }

    /**
     * Returns a host's complete mfsmaster.cfg: the shared settings plus the host-specific keys from its local file.
     * Host-specific keys in the shared text are dropped: with them, another node could make the agent overwrite any
     * file.
     */
    public MasterConfigFile masterCfg(MasterConfigFile local) {
        return MasterConfigFile.parse(text(SettingsFile.MASTER))
                .without(SettingsFile::isHostSpecific)
                .plus(local, SettingsFile::isHostSpecific);
    }

    /** Returns the files that differ from those of the other configuration, ignoring comments and whitespace. */
    public List<SettingsFile> differences(SharedConfig other) {
        return Stream.of(SettingsFile.values())
                .filter(file -> !file.significantLines(text(file)).equals(file.significantLines(other.text(file))))
                .toList();
    }

    /** Returns a hash that is equal for configurations that have no {@link #differences}. */
    public long digest() {
        return digest(Stream.of(SettingsFile.values())
                .map(file -> file.significantLines(text(file)))
                .toList()
                .toString());
    }

    /**
     * Returns a hash that also covers the IDs of the users and groups that the exports name.
     *
     * @param accountIds describes those IDs; empty if the exports name no account
     */
    public long digestWith(String accountIds) {
        return accountIds.isEmpty() ? digest() : digest() ^ digest(accountIds);
    }

    /** Returns the first 64 bits of the SHA-256 hash of the text. */
    public static long digest(String text) {
        try {
            return ByteBuffer.wrap(MessageDigest.getInstance("SHA-256").digest(text.getBytes(StandardCharsets.UTF_8)))
                    .getLong();
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("SHA-256 is not available in this Java runtime", e);
        }
    }

    /** Encodes the configuration for its state file: the version, followed by one line per file. */
    public List<String> encode() {
        List<String> lines = new ArrayList<>(List.of(Long.toString(version)));
        for (SettingsFile file : SettingsFile.values()) {
            lines.add(file.encode(text(file)));
        }
        return lines;
    }

    /**
     * Decodes the output of {@link #encode}.
     *
     * @throws IOException if the lines are not a complete configuration
     */
    public static SharedConfig decode(List<String> lines) throws IOException {
        try {
            Map<SettingsFile, String> texts = new EnumMap<>(SettingsFile.class);
            for (String line : lines.subList(1, lines.size())) {
                SettingsFile.decode(line).ifPresent(file -> texts.put(file.getKey(), file.getValue()));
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

    /**
     * Returns whether replaying the same changelog produces different metadata under the other configuration
     * (filesystem.c, fsnodes_unlink, 4.57.5).
     */
    public boolean replaysDifferentlyFrom(SharedConfig other) {
        return keepsEmptyFilesInTrash() != other.keepsEmptyFilesInTrash();
    }

    private boolean keepsEmptyFilesInTrash() {
        return MasterConfigFile.parse(text(SettingsFile.MASTER))
                        .uint8("KEEP_EMPTY_FILES_IN_TRASH")
                        .orElse(0)
                != 0;
    }
}
