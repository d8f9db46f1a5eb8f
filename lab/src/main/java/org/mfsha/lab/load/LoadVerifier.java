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
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.mfsha.lab.system.Parallel;

/**
 * Compares the expected state in a {@link Ledger} with the paths and file contents visible through a mount. The mount
 * should not be the one that the load uses, whose caches may still contain data that the master has lost.
 */
final class LoadVerifier {
    private final String directory;
    private final int depth;
    private long lastVerifiedNanos = System.nanoTime();

    LoadVerifier(String directory) {
        this(directory, Integer.MAX_VALUE);
    }

    /** @param depth the number of directory levels that the ledger describes */
    LoadVerifier(String directory, int depth) {
        this.directory = directory;
        this.depth = depth;
    }

    /**
     * Returns the acknowledged operations whose effect is missing, and the paths that exist although they were removed
     * or never created. Each anomaly is reported only once. Paths of operations in flight are skipped.
     */
    List<Anomaly> run(Path mount, Ledger ledger) throws IOException, InterruptedException {
        List<Anomaly> anomalies = new ArrayList<>(ledger.takeAnomalies());
        Set<String> paths = listPaths(mount);
        Set<String> inFlight = pathsOf(ledger.inFlight());
        Set<String> reported = ConcurrentHashMap.newKeySet();
        Map<String, Expectation> expectations = ledger.expectations();
        anomalies.addAll(Parallel.collect(expectations.entrySet(), entry -> {
            String path = entry.getKey();
            Optional<Anomaly> found = inFlight.contains(path)
                    ? Optional.empty()
                    : checkPath(mount, ledger, path, entry.getValue(), paths.contains(path));
            found.ifPresent(_ -> reported.add(path));
            return found.stream().toList();
        }));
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

    private Optional<Anomaly> checkPath(Path mount, Ledger ledger, String path, Expectation expected, boolean exists)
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

    private Set<String> listPaths(Path mount) throws IOException {
        try (Stream<Path> files = Files.walk(mount.resolve(directory), depth)) {
            return files.map(file -> mount.relativize(file).toString()).collect(Collectors.toSet());
        } catch (UncheckedIOException failed) {
            throw new IOException("could not list " + directory, failed.getCause());
        }
    }
}
