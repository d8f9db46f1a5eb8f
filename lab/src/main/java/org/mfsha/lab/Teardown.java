package org.mfsha.lab;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.mfsha.lab.system.Commands;
import org.mfsha.lab.system.LoopDevices;
import org.mfsha.lab.system.Mounts;
import org.mfsha.lab.system.NetworkNamespace;

/**
 * Removes a lab, even a partially created one. It discovers the existing mounts and namespaces instead of relying on
 * lab.json. The order matters: mounts are detached before their servers are killed, and no file is deleted while
 * anything is mounted below the lab's directory.
 */
final class Teardown {
    /** A shutdown hook and the lab's user may remove the same lab at the same time. */
    private static final Object LOCK = new Object();

    private final Path directory;
    private final String lab;

    Teardown(Path home, String lab) throws LabException {
        this.lab = LabNames.validate(lab);
        this.directory = home.resolve(lab);
    }

    /** Removes the lab's mounts, processes, namespaces, files and loop devices, if there are any. */
    void run() throws IOException, InterruptedException {
        boolean interrupted = Thread.interrupted(); // A test's timeout or Ctrl-C must not abort the first wait.
        try {
            synchronized (LOCK) {
                remove();
            }
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    private void remove() throws IOException, InterruptedException {
        List<NetworkNamespace> namespaces = NetworkNamespace.startingWith(LabNames.namespacePrefix(lab));
        for (Path mount : Mounts.under(directory)) {
            HostDisk.thawIfDisk(mount);
            Mounts.abort(mount);
        }
        for (NetworkNamespace namespace : namespaces) {
            namespace.killAll();
        }
        for (NetworkNamespace namespace : namespaces) {
            namespace.delete();
        }
        if (!Mounts.under(directory).isEmpty()) {
            throw new LabException("could not delete the lab's files, because these directories are still mounted: "
                    + Mounts.under(directory));
        }
        Commands.run("rm", "-rf", LabNames.runDirectory(lab).toString(), directory.toString());
        LoopDevices.awaitRelease(directory);
    }
}
