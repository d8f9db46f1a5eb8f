package org.mfsha.moosefs.config;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.mfsha.moosefs.config.ExportTable.Rights;

/** The options of an export that determine whether it is selected, and whether a mount may write. Immutable. */
final class ExportOptions {
    /** The options of a line that states none. */
    static final ExportOptions NONE = new ExportOptions(Map.of());

    private enum Key {
        WRITABLE,
        WRITE_DISABLED,
        ALL_DIRECTORIES,
        ADMIN,
        MAP_ROOT,
        MAP_ALL,
        PASSWORD,
        MIN_VERSION
    }

    /** mfsmaster ignores these in an export of the trash, unless a line {@code DEFAULTS} has set them. */
    private static final Set<String> NOT_FOR_TRASH =
            Set.of("alldirs", "admin", "canchangequota", "maproot=", "mapall=");

    private final Map<Key, String> values;

    private ExportOptions(Map<Key, String> values) {
        this.values = Map.copyOf(values);
    }

    /**
     * Returns these options, overridden by those of a line.
     *
     * @throws IllegalArgumentException if a value is invalid
     */
    ExportOptions with(String list, boolean isTrash) {
        Map<Key, String> changed = new HashMap<>(values);
        for (String option : list.split(",", -1)) {
            String[] parts = option.strip().split("(?<==)", 2);
            if (!isTrash || !NOT_FOR_TRASH.contains(parts[0])) {
                set(parts[0], parts.length > 1 ? parts[1] : "", changed);
            }
        }
        if (isTrash) {
            changed.remove(Key.WRITE_DISABLED); // The trash has no file contents.
            if (list.isEmpty() || !changed.containsKey(Key.MAP_ALL)) {
                changed.putIfAbsent(Key.MAP_ROOT, "0");
            }
        }
        return new ExportOptions(changed);
    }

    private static void set(String name, String value, Map<Key, String> values) {
        switch (name) {
            case "rw", "readwrite" -> values.put(Key.WRITABLE, "");
            case "ro", "readonly" -> values.remove(Key.WRITABLE);
            case "alldirs" -> values.put(Key.ALL_DIRECTORIES, "");
            case "admin", "canchangequota" -> values.put(Key.ADMIN, "");
            case "maproot=" -> values.put(Key.MAP_ROOT, value);
            case "mapall=" -> values.put(Key.MAP_ALL, value);
            case "password=" -> values.put(Key.PASSWORD, md5(value));
            case "md5pass=" ->
                values.put(Key.PASSWORD, HexFormat.of().formatHex(HexFormat.of().parseHex(value)));
            case "minversion=" -> values.put(Key.MIN_VERSION, Integer.toString(version(value)));
            case "disable=" -> {
                if (Stream.of(value.split(":", -1)).map(String::strip).anyMatch("write"::equals)) {
                    values.put(Key.WRITE_DISABLED, "");
                }
            }
            default -> {}
        }
    }

    private static String md5(String password) {
        try {
            return HexFormat.of()
                    .formatHex(MessageDigest.getInstance("MD5").digest(password.getBytes(StandardCharsets.ISO_8859_1)));
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("MD5 is not available in this Java runtime", e);
        }
    }

    /** Unlike a client, mfsmaster does not double the last number (exports.c, 3.0.117 to 4.59.2). */
    private static int version(String text) {
        return Stream.of((text + ".0.0").split("\\.", -1))
                .limit(3)
                .mapToInt(Integer::parseInt)
                .reduce(0, (high, low) -> (high << Byte.SIZE) + low);
    }

    boolean readOnly() {
        return !values.containsKey(Key.WRITABLE);
    }

    boolean allDirectories() {
        return values.containsKey(Key.ALL_DIRECTORIES);
    }

    boolean admin() {
        return values.containsKey(Key.ADMIN);
    }

    /** Returns whether the client's root user is mapped to the user ID 0. */
    boolean keepsRoot() {
        return values.getOrDefault(Key.MAP_ROOT, values.getOrDefault(Key.MAP_ALL, "999"))
                .matches("0*(:.*)?");
    }

    Optional<String> password() {
        return Optional.ofNullable(values.get(Key.PASSWORD));
    }

    int minVersion() {
        return Integer.parseInt(values.getOrDefault(Key.MIN_VERSION, "0"));
    }

    Rights rights() {
        if (readOnly()) {
            return Rights.READ_ONLY;
        }
        return values.containsKey(Key.WRITE_DISABLED) ? Rights.WRITE_DISABLED : Rights.WRITABLE;
    }
}
