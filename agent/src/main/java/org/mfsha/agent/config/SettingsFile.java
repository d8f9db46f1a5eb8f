package org.mfsha.agent.config;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.mfsha.moosefs.config.MasterConfigFile;

/**
 * A file that decides how an mfsmaster serves and is not in the metadata (exports.c, topology.c, 3.0.117; mfsipmap.cfg came
 * later). It should say the same on all candidates.
 */
public enum SettingsFile {
    EXPORTS("mfsexports.cfg", "EXPORTS_FILENAME"),
    TOPOLOGY("mfstopology.cfg", "TOPOLOGY_FILENAME"),
    IP_MAP("mfsipmap.cfg", "MULTILAN_IPMAP_FILENAME"),
    MASTER("mfsmaster.cfg", "");

    /** A larger file is not a plausible configuration file. */
    private static final int MAX_BYTES = 1024 * 1024;

    /** Keys of mfsmaster.cfg that describe the host: paths, addresses, ports, and what mfsmaster reads only at its start (main.c). */
    private static final Pattern HOST_SPECIFIC = Pattern.compile("DATA_PATH|.*_FILENAME|MATO.._LISTEN_(HOST|PORT)"
            + "|WORKING_(USER|GROUP)|SYSLOG_IDENT|LOCK_MEMORY|NICE_LEVEL|FILE_UMASK|DISABLE_OOM_KILLER"
            + "|LIMIT_GLIBC_MALLOC_ARENAS");

    /** Also matches misspelled options, which mfsmaster ignores. */
    private static final Pattern SECRET = Pattern.compile("(?i)(^AUTH_CODE = ).*|((?:pas|pw|md5)\\w*=)[^,]*");

    private final String usualName;
    private final String key;

    SettingsFile(String usualName, String key) {
        this.usualName = usualName;
        this.key = key;
    }

    /** The default file name. */
    public String usualName() {
        return usualName;
    }

    /** The key of mfsmaster.cfg that has its path; empty for mfsmaster.cfg itself. */
    public String key() {
        return key;
    }

    /** Whether this key of mfsmaster.cfg may differ between the candidates. */
    public static boolean isHostSpecific(String key) {
        return HOST_SPECIFIC.matcher(key).matches();
    }

    /** The one with a name. */
    public static Optional<SettingsFile> named(String name) {
        return List.of(values()).stream()
                .filter(file -> file.usualName.equals(name))
                .findFirst();
    }

    /**
     * Where it is on this node.
     *
     * @param masterCfg this node's mfsmaster.cfg, which may name another place
     */
    public Path path(Path masterCfg) throws IOException {
        if (this == MASTER) {
            return masterCfg;
        }
        Optional<String> chosen = MasterConfigFile.read(masterCfg).value(key);
        try {
            // mfsmaster's default is in the directory that it was built for, or else the one above (exports.c,
            // exports_reload).
            Path usual = Path.of("/etc/mfs", usualName);
            return chosen.map(Path::of)
                    .or(() -> Stream.of(usual, masterCfg.resolveSibling(usualName), Path.of("/etc", usualName))
                            .filter(Files::exists)
                            .findFirst())
                    .orElse(usual);
        } catch (InvalidPathException e) {
            throw new IOException(masterCfg + ": " + key + " is not a valid path", e);
        }
    }

    /**
     * Like {@link #path}, after following a symbolic link.
     *
     * @throws IOException if the link is not root's: the agent would read or replace any file for the link's owner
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
     * The file's content on this node.
     *
     * @return empty when there is none
     */
    public Optional<String> read(Path masterCfg) throws IOException {
        try (InputStream in = Files.newInputStream(target(masterCfg), LinkOption.NOFOLLOW_LINKS)) {
            byte[] content = in.readNBytes(MAX_BYTES + 1);
            if (content.length > MAX_BYTES) {
                throw new IOException(path(masterCfg) + " has more than " + MAX_BYTES / 1024 + " KiB");
            }
            return Optional.of(new String(content, StandardCharsets.ISO_8859_1));
        } catch (NoSuchFileException _) {
            return Optional.empty();
        }
    }

    /** What counts in it when it is compared: no comments, no blanks, nothing that may differ between nodes. */
    public List<String> essence(String text) {
        if (this == MASTER) {
            return MasterConfigFile.parse(text).values().entrySet().stream()
                    .filter(entry -> !isHostSpecific(entry.getKey()))
                    .map(entry -> entry.getKey() + " = " + entry.getValue())
                    .toList();
        }
        return text.lines()
                .map(line -> line.strip().replaceAll("\\s+", " "))
                .filter(line -> !line.isEmpty() && !line.startsWith("#"))
                .toList();
    }

    /** A line of {@link #essence} without passwords and authentication codes. */
    public static String redacted(String line) {
        return SECRET.matcher(line).replaceAll("$1$2(not shown)");
    }
}
