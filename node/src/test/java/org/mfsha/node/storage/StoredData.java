package org.mfsha.node.storage;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Provides the files that releases have written, from {@code node/src/test/resources/stored-data/RELEASE}. Every later
 * release must read them, so they are never changed or removed. A release adds the files whose format is new.
 *
 * <p>{@code 0.7.0/standby} is the DATA_PATH of a lab's standby after two switchovers. The other directories have the
 * files of rarer states, which the release's own classes have written with made-up values.
 */
public final class StoredData {
    public static final Path ROOT = Path.of(System.getProperty("mfsha.root"), "node/src/test/resources/stored-data");

    /** The boot that the files {@code last-boot} and {@code last-served} name. */
    public static final String BOOT_ID = "06010903-71d7-4f95-b200-be0a6cea5be7";

    private StoredData() {}

    /** Copies a directory such as {@code 0.7.0/standby}, because readers may write, and returns the copy. */
    public static Path copy(String name, Path parent) throws IOException {
        Path source = ROOT.resolve(name);
        Path target = Files.createTempDirectory(parent, "stored").resolve(source.getFileName());
        try (Stream<Path> files = Files.walk(source)) {
            for (Path file : files.toList()) {
                Files.copy(file, target.resolve(source.relativize(file)));
            }
        }
        return target;
    }

    /** Returns the name, the modification time and the content of everything below a directory. */
    public static List<String> snapshot(Path directory) throws IOException {
        List<String> entries = new ArrayList<>();
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.sorted().toList()) {
                String content = Files.isRegularFile(file) ? Files.readString(file, StandardCharsets.ISO_8859_1) : "";
                entries.add(file + " " + Files.getLastModifiedTime(file) + " " + content);
            }
        }
        return entries;
    }
}
