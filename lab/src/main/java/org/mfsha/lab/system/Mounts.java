package org.mfsha.lab.system;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Lists and detaches the mounts that are visible to this process ({@code /proc/self/mountinfo}, proc(5)). */
public final class Mounts {
    private static final int MOUNT_POINT_FIELD = 4;

    private Mounts() {}

    /** Returns all mount points at or below a directory. Never accesses the mounted file systems. */
    public static List<Path> under(Path directory) throws IOException {
        List<Path> found = new ArrayList<>();
        for (String line : Files.readAllLines(Path.of("/proc/self/mountinfo"))) {
            Path point = Path.of(unescaped(line.split(" ", -1)[MOUNT_POINT_FIELD]));
            if (point.startsWith(directory)) {
                found.add(point);
            }
        }
        return found;
    }

    /** Returns whether a file system is mounted on exactly this directory. */
    public static boolean isMountPoint(Path directory) throws IOException {
        return under(directory).contains(directory);
    }

    /** Detaches a mount even if it is busy or its server is dead. Does nothing if it is no longer mounted. */
    public static void detach(Path mountPoint) throws IOException, InterruptedException {
        // Agents have mount namespaces, with copies of all mounts. Removing the directory detaches these too
        // (mount_namespaces(7)).
        String script = "umount --lazy \"$0\" && if rmdir \"$0\"; then mkdir \"$0\"; fi";
        Commands.Result result = Commands.tryRun(List.of("sh", "-c", script, mountPoint.toString()));
        if (result.exit() != 0 && isMountPoint(mountPoint)) {
            throw new IOException("could not unmount " + mountPoint + ": " + result.output());
        }
    }

    /**
     * Detaches a mount, and fails its pending requests (Documentation/filesystems/fuse.rst). Otherwise a killed
     * mfsmount never exits if it is invalidating a page that such a request has locked.
     */
    public static void abort(Path mountPoint) throws IOException, InterruptedException {
        List<String> command = List.of("umount", "--force", "--lazy", mountPoint.toString());
        if (Commands.tryRun(command).exit() != 0) {
            detach(mountPoint); // A user namespace may not permit --force.
        }
    }

    private static String unescaped(String field) {
        return field.replace("\\040", " ")
                .replace("\\011", "\t")
                .replace("\\012", "\n")
                .replace("\\134", "\\");
    }
}
