package org.mfsha.node.config;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.mfsha.moosefs.config.MasterConfigFile;
import org.mfsha.moosefs.files.BoundedInput;

/**
 * The MooseFS configuration files that affect how mfsmaster serves clients but are not part of the metadata (exports.c,
 * topology.c, 3.0.117; mfsipmap.cfg was added in a later version). Their content should be the same on all candidates.
 */
public enum SettingsFile {
    EXPORTS("mfsexports.cfg", "EXPORTS_FILENAME"),
    TOPOLOGY("mfstopology.cfg", "TOPOLOGY_FILENAME"),
    IP_MAP("mfsipmap.cfg", "MULTILAN_IPMAP_FILENAME"),
    MASTER("mfsmaster.cfg", "");

    /** The maximum size of a message with all files, {@linkplain #encode encoded}, and with mfsha's settings. */
    public static final int MAX_MESSAGE_BYTES = 6 * MasterConfigFile.MAX_BYTES;

    /**
     * Matches the host-specific keys of mfsmaster.cfg: paths, addresses, ports, and the settings that mfsmaster reads
     * only at startup (main.c).
     */
    private static final Pattern HOST_SPECIFIC = Pattern.compile("DATA_PATH|.*_FILENAME|MATO.._LISTEN_(HOST|PORT)"
            + "|WORKING_(USER|GROUP)|SYSLOG_IDENT|LOCK_MEMORY|NICE_LEVEL|FILE_UMASK|DISABLE_OOM_KILLER"
            + "|LIMIT_GLIBC_MALLOC_ARENAS");

    private final String defaultName;
    private final String key;

    SettingsFile(String defaultName, String key) {
        this.defaultName = defaultName;
        this.key = key;
    }

    /** Returns the default file name. */
    public String defaultName() {
        return defaultName;
    }

    /** Returns the mfsmaster.cfg key that sets the path of this file, or an empty string for mfsmaster.cfg itself. */
    public String key() {
        return key;
    }

    /** Returns whether the given mfsmaster.cfg key may differ between candidates. */
    public static boolean isHostSpecific(String key) {
        return HOST_SPECIFIC.matcher(key).matches();
    }

    /** Returns one line with this file's name and its content in Base64. */
    public String encode(String text) {
        return defaultName + " " + Base64.getEncoder().encodeToString(text.getBytes(StandardCharsets.ISO_8859_1));
    }

    /**
     * Decodes the output of {@link #encode}. Returns empty if the line does not start with a known file's name and a
     * space.
     *
     * @throws IllegalArgumentException if the content is not Base64
     */
    public static Optional<Map.Entry<SettingsFile, String>> decode(String line) {
        String[] fields = line.split(" ", -1);
        if (fields.length < 2) {
            return Optional.empty();
        }
        return byName(fields[0])
                .map(file -> Map.entry(
                        file, new String(Base64.getDecoder().decode(fields[1]), StandardCharsets.ISO_8859_1)));
    }

    /** Returns the file that has the given default name. */
    public static Optional<SettingsFile> byName(String name) {
        return Stream.of(values()).filter(file -> file.defaultName.equals(name)).findFirst();
    }

    /**
     * Returns the path of this file on this node.
     *
     * @param masterCfg this node's mfsmaster.cfg, which may override the default path
     */
    public Path path(Path masterCfg) throws IOException {
        return this == MASTER ? masterCfg : path(masterCfg, MasterConfigFile.read(masterCfg));
    }

    /** Returns the path that this file has if mfsmaster.cfg has the given content. */
    public Path path(Path masterCfg, MasterConfigFile content) throws IOException {
        if (this == MASTER) {
            return masterCfg;
        }
        Optional<String> configured = content.value(key);
        try {
            // By default mfsmaster looks in its compiled-in configuration directory, and then in the parent directory
            // (exports.c, exports_reload).
            Path defaultPath = Path.of("/etc/mfs", defaultName);
            return configured
                    .map(Path::of)
                    .or(() -> Stream.of(
                                    defaultPath, masterCfg.resolveSibling(defaultName), Path.of("/etc", defaultName))
                            .filter(Files::exists)
                            .findFirst())
                    .orElse(defaultPath);
        } catch (InvalidPathException e) {
            throw new IOException(masterCfg + ": " + key + " is not a valid path", e);
        }
    }

    /**
     * Returns the {@link #path} of this file, resolved if it is a symbolic link.
     *
     * @throws IOException if root does not own the link, because its owner could make the agent read or replace any
     *     file
     */
    public Path target(Path masterCfg) throws IOException {
        Path path = path(masterCfg);
        if (!Files.isSymbolicLink(path)) {
            return path;
        }
        if ((int) Files.getAttribute(path, "unix:uid", LinkOption.NOFOLLOW_LINKS) != 0) {
            throw new IOException(
                    path + " is a symbolic link that root does not own: replace it, or run `chown -h root` on it");
        }
        return path.toRealPath();
    }

    /**
     * Reads this file on this node.
     *
     * @return the content, or empty if the file does not exist
     */
    public Optional<String> read(Path masterCfg) throws IOException {
        try {
            byte[] content =
                    BoundedInput.read(target(masterCfg), MasterConfigFile.MAX_BYTES, LinkOption.NOFOLLOW_LINKS);
            return Optional.of(new String(content, StandardCharsets.ISO_8859_1));
        } catch (NoSuchFileException _) {
            return Optional.empty();
        }
    }

    /**
     * Returns the lines that are compared between nodes: the text without comments, extra whitespace and host-specific
     * keys.
     */
    public List<String> significantLines(String text) {
        if (this == MASTER) {
            return MasterConfigFile.parseForComparison(text).values().entrySet().stream()
                    .filter(entry -> !isHostSpecific(entry.getKey()))
                    .map(entry -> entry.getKey() + " = " + entry.getValue())
                    .toList();
        }
        return Stream.of(text.split("\n", -1)) // For mfsmaster, a carriage return does not start a line.
                .map(line -> line.strip().replaceAll("\\s+", " "))
                .filter(line -> !line.isEmpty() && !line.startsWith("#"))
                .toList();
    }

    /** Returns a line from {@link #significantLines} without anything that could be a password. */
    public String redacted(String line) {
        return switch (this) {
            case EXPORTS -> Secrets.maskExport(line);
            case MASTER -> Secrets.maskSetting(line);
            case TOPOLOGY, IP_MAP -> line;
        };
    }
}
