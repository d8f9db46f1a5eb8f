package org.mfsha.lab.system;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeoutException;

/** Finds the loop devices that are in use (Documentation/ABI/testing/sysfs-block-loop). */
public final class LoopDevices {
    private static final Path DEVICES = Path.of("/sys/block");
    private static final Duration RELEASE_TIMEOUT = Duration.ofSeconds(30);

    private LoopDevices() {}

    /** Returns the names of the devices whose file is at or below a path, even if that file has been deleted. */
    public static List<String> backedBy(Path path) throws IOException {
        List<String> names = new ArrayList<>();
        if (Files.isDirectory(DEVICES)) {
            try (DirectoryStream<Path> devices = Files.newDirectoryStream(DEVICES, "loop*")) {
                for (Path device : devices) {
                    if (isBackedBy(device, path)) {
                        names.add(device.getFileName().toString());
                    }
                }
            }
        }
        return names;
    }

    private static boolean isBackedBy(Path device, Path path) {
        try {
            String file = Files.readString(device.resolve("loop/backing_file")).strip();
            return file.equals(path.toString()) || file.startsWith(path + "/");
        } catch (IOException _) {
            return false; // The attribute exists only while the device is in use.
        }
    }

    /** Waits until the kernel has released the devices that {@code mount -o loop} created for unmounted files. */
    public static void awaitRelease(Path path) throws IOException, InterruptedException {
        try {
            Await.until(
                    "the release of loop devices",
                    RELEASE_TIMEOUT,
                    () -> backedBy(path).isEmpty());
        } catch (TimeoutException timeout) {
            throw new IOException(
                    "the loop devices " + backedBy(path) + " of " + path + " are still in use; end the processes that"
                            + " have a file or their working directory on them",
                    timeout);
        }
    }
}
