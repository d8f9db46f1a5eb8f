package org.mfsha.agent.master;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.mfsha.linux.gate.PipeGate;

/**
 * Locates the generated configuration file, the log file, the gate directory and the interposer's socket of each
 * replica's mfsmaster. These files are stored outside the replica directory.
 *
 * @param directory the directory that contains these files for all replicas
 */
record RunFiles(Path directory) {
    private static final Pattern NAME = Pattern.compile("mfsmaster-([0-9]+)\\.(cfg|log|log\\.old|gate|socket)");

    Path configuration(Path replicaDir) {
        return directory.resolve("mfsmaster-" + replicaDir.getFileName() + ".cfg");
    }

    Path log(Path replicaDir) {
        return directory.resolve("mfsmaster-" + replicaDir.getFileName() + ".log");
    }

    Path gate(Path replicaDir) {
        return directory.resolve("mfsmaster-" + replicaDir.getFileName() + ".gate");
    }

    Path socket(Path replicaDir) {
        return directory.resolve("mfsmaster-" + replicaDir.getFileName() + ".socket");
    }

    /** Deletes the files of replicas that no longer exist in the given parent directory. */
    void deleteStaleFiles(Path replicasDirectory) throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            for (Path file : files.toList()) {
                Matcher name = NAME.matcher(file.getFileName().toString());
                if (name.matches() && Files.notExists(replicasDirectory.resolve(name.group(1)))) {
                    if (name.group(2).equals("gate")) {
                        PipeGate.deleteDirectory(file);
                    } else {
                        Files.deleteIfExists(file);
                    }
                }
            }
        }
    }
}
