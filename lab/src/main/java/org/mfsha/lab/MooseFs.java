package org.mfsha.lab;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.mfsha.lab.system.Commands;
import org.mfsha.moosefs.wire.MooseVersion;

/**
 * Locates the programs of one MooseFS version.
 *
 * @param root {@code /} for the system-wide installation, or a directory created by {@code scripts/moosefs}
 */
public record MooseFs(Path root) {
    /**
     * Returns the version that {@code scripts/moosefs VERSION COMMAND} selected for this process, or else the
     * system-wide installation.
     */
    public static MooseFs selected() {
        return new MooseFs(Path.of(System.getenv().getOrDefault("MFSHA_MOOSEFS", "/")));
    }

    /**
     * Returns the given version, and downloads it on first use.
     *
     * @param requested a version as accepted by {@code scripts/moosefs}, such as {@code 3}, {@code 4.57} or
     *     {@code stable}
     * @throws IOException if the version is not available
     */
    public static MooseFs version(String requested) throws IOException, InterruptedException {
        String tool = LabNames.root().resolve("scripts/moosefs").toString();
        String output = Commands.run(tool, requested);
        return new MooseFs(Path.of(output.substring(output.lastIndexOf('\n') + 1)));
    }

    /** Returns the path of a program such as {@code mfsmaster} or {@code mfsmount}. */
    public Path program(String name) {
        Path daemon = root.resolve("usr/sbin").resolve(name);
        return Files.exists(daemon) ? daemon : root.resolve("usr/bin").resolve(name);
    }

    /** Returns the version that {@code mfsmaster -v} prints. */
    public MooseVersion version() throws IOException, InterruptedException {
        String output = Commands.run(program("mfsmaster").toString(), "-v");
        return MooseVersion.parse(output)
                .orElseThrow(
                        () -> new IOException("could not find a version in the output of mfsmaster -v: " + output));
    }
}
