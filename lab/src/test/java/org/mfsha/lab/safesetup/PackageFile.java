package org.mfsha.lab.safesetup;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Locates the packages under test and shares the AOT cache between test machines. An installation takes five seconds of
 * CPU time to create the cache. Later machines receive a copy from the first one, which the package then accepts as
 * valid.
 */
final class PackageFile {
    private static final String CACHE = "/usr/lib/mfsha/mfsha.aot";

    private PackageFile() {}

    private static Path directory() {
        return Path.of(System.getProperty("mfsha.root"), "build/packages");
    }

    /** Returns the package with the given suffix that {@code make deb} or {@code make packages} built last. */
    static Path built(String suffix) throws IOException {
        return find(directory(), suffix)
                .orElseThrow(() ->
                        new IOException("no " + suffix + " package found in " + directory() + ": run `make packages`"));
    }

    /** Returns the package {@code mfsha-client} that {@code make client-deb} built last. */
    static Path client() throws IOException {
        return find(directory().resolve("client"), ".deb")
                .orElseThrow(() -> new IOException("the package for clients is missing: run `make client-deb`"));
    }

    static boolean isBuilt(String suffix) throws IOException {
        return find(directory(), suffix).isPresent();
    }

    /** Returns the Debian package of the previous release, which {@code scripts/previous-release} has built. */
    static Path previousRelease() throws IOException {
        return find(directory().resolveSibling("previous-release"), ".deb")
                .orElseThrow(() -> new IOException(
                        "build/previous-release has no package: run `make test-all ONLY=RollingUpgradeLabTest`"));
    }

    private static Optional<Path> find(Path directory, String suffix) throws IOException {
        try (Stream<Path> files = Files.exists(directory) ? Files.list(directory) : Stream.empty()) {
            return files.filter(file -> file.toString().endsWith(suffix)).findFirst();
        }
    }

    private static Path savedCache() {
        return directory().resolve("mfsha.aot");
    }

    /**
     * Copies the saved AOT cache to a machine, and returns whether one was available. Call this before installing the
     * package.
     */
    static boolean restoreCache(Machine machine) throws IOException {
        if (!Files.exists(savedCache())) {
            return false;
        }
        Path cache = machine.file(CACHE);
        Files.createDirectories(cache.getParent());
        Files.copy(savedCache(), cache);
        return true;
    }

    /** Saves the machine's AOT cache unless one is already saved. Call this after installing the package. */
    static void saveCache(Machine machine) throws IOException {
        if (!Files.exists(savedCache())) {
            Path temporary =
                    Files.createTempFile(directory(), "cache", ".new"); // Another test may save it concurrently.
            Files.copy(machine.file(CACHE), temporary, StandardCopyOption.REPLACE_EXISTING);
            Files.move(temporary, savedCache(), StandardCopyOption.ATOMIC_MOVE);
        }
    }
}
