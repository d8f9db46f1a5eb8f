package org.mfsha.lab.load;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Compares the expected state in a {@link Ledger} with the paths and file contents visible through a mount. The mount
 * should not be the one that the load uses, whose caches may still contain data that the master has lost.
 */
final class LoadVerifier {
    private final Path mount;
    private final String directory;
    private long lastVerifiedNanos = System.nanoTime();

    LoadVerifier(Path mount, String directory) {
        this.mount = mount;
        this.directory = directory;
    }

    /**
     * Returns the acknowledged operations whose effect is missing, and the paths that exist although they were removed
     * or never created. Each anomaly is reported only once. Paths of operations in flight are skipped.
     */
    List<Anomaly> run(Ledger ledger) throws IOException {
        List<Anomaly> anomalies = new ArrayList<>(ledger.takeAnomalies());
        Set<String> paths = listPaths();
        Set<String> inFlight = pathsOf(ledger.inFlight());
        Set<String> reported = new HashSet<>();
        Map<String, Expectation> expectations = ledger.expectations();
        for (Map.Entry<String, Expectation> entry : expectations.entrySet()) {
            String path = entry.getKey();
            Expectation expected = entry.getValue();
            if (inFlight.contains(path)) {
                continue;
            }
            checkPath(ledger, path, expected, paths.contains(path)).ifPresent(found -> {
                reported.add(path);
                anomalies.add(found);
            });
        }
        for (String name : paths) {
            if (!inFlight.contains(name)
                    && !ledger.isIndeterminate(name)
                    && !expectations.containsKey(name)
                    && !name.equals(directory)) {
                reported.add(name);
                anomalies.add(new Anomaly(
                        FileOperation.on(FileOperation.Kind.UNLINK, name),
                        lastVerifiedNanos,
                        name + " exists but was removed or never created"));
            }
        }
        ledger.finishVerification(reported);
        lastVerifiedNanos = System.nanoTime();
        return anomalies;
    }

    private static Set<String> pathsOf(List<FileOperation> operations) {
        Set<String> paths = new HashSet<>();
        for (FileOperation operation : operations) {
            paths.add(operation.path());
            operation.target().ifPresent(paths::add);
        }
        return paths;
    }

    private Optional<Anomaly> checkPath(Ledger ledger, String path, Expectation expected, boolean exists)
            throws IOException {
        if (expected.present() != exists) {
            String finding = path + (exists ? " still exists" : " does not exist");
            return Optional.of(new Anomaly(expected.pathOperation(), expected.pathAcknowledgedNanos(), finding));
        }
        if (expected.isEmptyFile() && Files.size(mount.resolve(path)) > 0) {
            String finding = path + " contains " + Files.size(mount.resolve(path)) + " bytes but was never written to";
            return Optional.of(new Anomaly(expected.pathOperation(), expected.pathAcknowledgedNanos(), finding));
        }
        if (!exists || expected.content().isEmpty()) {
            return Optional.empty();
        }
        byte[] bytes = Files.readAllBytes(mount.resolve(path));
        OptionalInt mismatch = expected.content().get().firstMismatch(bytes);
        if (mismatch.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(new Anomaly(
                expected.cause(),
                ledger.appendAcknowledgedNanos(path, mismatch.getAsInt()).orElse(expected.acknowledgedNanos()),
                path + " has unexpected content (" + bytes.length + " bytes, record " + mismatch.getAsInt() + " of "
                        + expected.content().get().records() + ")"));
    }

    private Set<String> listPaths() throws IOException {
        try (Stream<Path> files = Files.walk(mount.resolve(directory))) {
            return files.map(file -> mount.relativize(file).toString()).collect(Collectors.toSet());
        } catch (UncheckedIOException failed) {
            throw new IOException("could not list " + directory, failed.getCause());
        }
    }
}
