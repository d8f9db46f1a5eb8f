package org.mfsha.node.checks;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A MooseFS mount in a table with the syntax of fstab(5), such as {@code /etc/fstab} and {@code /proc/mounts}. It has
 * no passwords. Immutable.
 *
 * @param line the line number, starting at 1
 * @param directory the mount point, without a trailing slash
 * @param master the name or address of the master
 * @param options the options of the line, after those of {@code mfsmount.cfg}
 */
public record MountEntry(int line, String directory, String type, String master, List<String> options) {
    private static final Set<String> TYPES = Set.of("moosefs", "fuse.mfsmount", "fuse.mfs", "fuse.mfsmeta");
    private static final Pattern FUSE_SOURCE = Pattern.compile("(.*/)?mfsmount(#.*)?|mfs(meta)?#.*");
    private static final Pattern SOURCE_WITH_HOST = Pattern.compile("(?:[^#:]*#)?([A-Za-z0-9.-]+):.*");
    private static final Pattern ESCAPE = Pattern.compile("\\\\([0-7]{3})");
    private static final String MASTER_OPTION = "mfsmaster=";

    public MountEntry {
        options = List.copyOf(options);
    }

    /**
     * Returns the MooseFS mounts of a table. An option takes precedence over the host in the first field, even if it
     * is in {@code mfsmount.cfg} (mfsmount.c, main, 4.57.5).
     *
     * @param mountCfg the content of {@code mfsmount.cfg}, or an empty string
     */
    public static List<MountEntry> parse(String table, String mountCfg) {
        List<MountEntry> entries = new ArrayList<>();
        List<String> lines = table.lines().toList();
        for (int i = 0; i < lines.size(); i++) {
            List<String> fields = Stream.of(lines.get(i).strip().split("\\s+", -1))
                    .map(MountEntry::unescape)
                    .toList();
            if (fields.size() >= 3 && isMooseFs(fields.get(0), fields.get(2))) {
                List<String> options = options(mountCfg, fields.size() > 3 ? fields.get(3) : "");
                String directory = fields.get(1).replaceFirst("(?<=.)/+$", "");
                entries.add(new MountEntry(i + 1, directory, fields.get(2), master(fields.get(0), options), options));
            }
        }
        return List.copyOf(entries);
    }

    /**
     * Returns the name or address of the master of a mounted file system. Empty if it is not MooseFS, or has only the
     * trash ({@code mfsmeta}). The form of the source depends on the version of FUSE (mfsmount.c, make_fsname; 3.0.117
     * and 4.59.2).
     *
     * @param source as the kernel lists it, with its escapes
     */
    public static Optional<String> masterOf(String source, String type) {
        String name = unescape(source);
        return isMooseFs(name, type) && !name.startsWith("mfsmeta#") && !type.equals("fuse.mfsmeta")
                ? Optional.of(master(name, List.of()))
                : Optional.empty();
    }

    private static boolean isMooseFs(String source, String type) {
        return !source.startsWith("#")
                && (TYPES.contains(type)
                        || (type.matches("fuse3?")
                                && FUSE_SOURCE.matcher(source).matches()));
    }

    private static String unescape(String field) {
        return ESCAPE.matcher(field)
                .replaceAll(code -> Matcher.quoteReplacement(Character.toString(Integer.parseInt(code.group(1), 8))));
    }

    private static List<String> options(String mountCfg, String own) {
        return ((own.contains("mfscfgfile=") ? "" : mountCfg) + "\n" + own)
                .lines()
                .filter(line -> !line.isBlank() && !line.startsWith("#") && !line.startsWith(";"))
                .flatMap(line -> Stream.of(line.strip().split(",", -1)))
                .filter(option -> !option.startsWith("mfspassword=") && !option.startsWith("mfsmd5pass="))
                .toList();
    }

    private static String master(String source, List<String> options) {
        return options.reversed().stream()
                .filter(option -> option.startsWith(MASTER_OPTION))
                .map(option -> option.substring(MASTER_OPTION.length()))
                .findFirst()
                .or(() -> Optional.of(SOURCE_WITH_HOST.matcher(source))
                        .filter(Matcher::matches)
                        .map(match -> match.group(1)))
                .orElse(NameResolutionCheck.DEFAULT_MASTER_HOST);
    }

    /** Returns whether systemd mounts the directory at the first access, which then waits for the mount. */
    boolean isAutomount() {
        return options.contains("x-systemd.automount");
    }

    /** Returns whether the directory is mounted after a boot without a command. */
    boolean startsAtBoot() {
        return isAutomount() || !options.contains("noauto");
    }
}
