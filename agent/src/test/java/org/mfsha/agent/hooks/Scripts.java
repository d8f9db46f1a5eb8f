package org.mfsha.agent.hooks;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;

/** Creates hook scripts under a root directory, as an operator would install them. */
record Scripts(Path root) {
    /** Creates the shell script {@code DIRECTORY/NAME}. In the script, {@code $here} is the root directory. */
    Path add(String name, String text) throws IOException {
        Path file = root.resolve(name);
        Files.createDirectories(file.getParent());
        for (Path directory : List.of(root, file.getParent())) {
            Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxr-xr-x"));
        }
        Files.writeString(file, "#!/bin/sh\nhere='" + root + "'\n" + text + "\n");
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwxr-xr-x"));
        return file;
    }

    /**
     * Returns the lines that hooks wrote to a file in the root directory, or an empty list if the file does not exist.
     */
    List<String> lines(String file) throws IOException {
        Path path = root.resolve(file);
        return Files.exists(path) ? Files.readAllLines(path) : List.of();
    }
}
