package org.mfsha.moosefs.config;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The account under which mfsmaster runs. {@code WORKING_USER} and {@code WORKING_GROUP} are names or {@code #NUMBER},
 * and an empty group means the user's primary group (main.c, changeugid, 3.0.117 to 4.59.2). Immutable.
 *
 * @param user the user name, or the numeric id if {@code /etc/passwd} has no entry for it
 * @param group the group name, or the numeric id if {@code /etc/group} has no entry for it; empty if the primary group
 *     applies and the user is not in {@code /etc/passwd}
 * @param home the user's home directory, if the user is in {@code /etc/passwd}
 */
public record MasterUser(String user, String group, Optional<String> home) {
    private static final String DEFAULT = "mfs";

    // Fields of passwd(5).
    private static final int NAME = 0;
    private static final int UID = 2;
    private static final int GID = 3;
    private static final int HOME = 5;

    // A field of group(5).
    private static final int GROUP_ID = 2;

    /**
     * Determines the account from a configuration, in the same way as mfsmaster.
     *
     * @param root the root directory of the host's file system
     */
    public static MasterUser of(Path root, MasterConfigFile file) throws IOException {
        String user = stripHashPrefix(file.value("WORKING_USER").orElse(DEFAULT));
        String group = stripHashPrefix(file.value("WORKING_GROUP").orElse(DEFAULT));
        try (Stream<String> lines = Files.lines(root.resolve("etc/passwd"), StandardCharsets.ISO_8859_1)) {
            Optional<String[]> entry = lines.map(line -> line.split(":", -1))
                    .filter(fields -> fields.length > HOME && (fields[NAME].equals(user) || fields[UID].equals(user)))
                    .findFirst();
            return new MasterUser(
                    entry.map(fields -> fields[NAME]).orElse(user),
                    groupName(
                            root,
                            group.isEmpty() ? entry.map(fields -> fields[GID]).orElse("") : group),
                    entry.map(fields -> fields[HOME]));
        }
    }

    /** Java looks up a number as a name first, which {@code /etc/group} lacks, so it would ask a directory service. */
    private static String groupName(Path root, String group) throws IOException {
        if (!group.matches("[0-9]+")) {
            return group;
        }
        try (Stream<String> lines = Files.lines(root.resolve("etc/group"), StandardCharsets.ISO_8859_1)) {
            return lines.map(line -> line.split(":", -1))
                    .filter(fields -> fields.length > GROUP_ID && fields[GROUP_ID].equals(group))
                    .map(fields -> fields[NAME])
                    .findFirst()
                    .orElse(group);
        }
    }

    /** Determines the account on this host. */
    public static MasterUser of(MasterConfigFile file) throws IOException {
        return of(Path.of("/"), file);
    }

    /** After a #, mfsmaster reads a decimal ID, and ignores the text behind it (main.c, changeugid). */
    private static String stripHashPrefix(String value) {
        return value.replaceFirst("(?s)^#(?:0*([0-9]+).*)?", "$1");
    }
}
