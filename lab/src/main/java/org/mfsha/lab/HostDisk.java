package org.mfsha.lab;

import static org.mfsha.linux.NativeFunction.INT;
import static org.mfsha.linux.NativeFunction.LONG;
import static org.mfsha.linux.NativeFunction.POINTER;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.mfsha.lab.system.Commands;
import org.mfsha.lab.system.LoopDevices;
import org.mfsha.lab.system.Mounts;
import org.mfsha.linux.FileDescriptor;
import org.mfsha.linux.NativeFunction;

/**
 * Keeps a node's {@code etc} and {@code var} on a file system of their own, so that {@link Lab#powerOff} loses what the
 * node has not synced. The loop device is like a disk with a battery-backed cache: it keeps every write that it has
 * received, and tears none. The lab syncs the file system only when the node boots. Not thread-safe.
 */
public final class HostDisk {
    private static final List<String> DIRECTORIES = List.of("etc", "var");

    /** The image is a sparse file, which occupies only the blocks that are written. */
    private static final long BASE_BYTES = 2L << 30;

    private static final long BYTES_PER_FILE = 1 << 10;

    /** {@code EXT4_IOC_SHUTDOWN} and {@code XFS_IOC_GOINGDOWN}; see ioctl_xfs_goingdown(2). */
    private static final long SHUTDOWN = 0x8004587DL;

    private static final int NO_LOG_FLUSH = 2;
    private static final NativeFunction OPEN = NativeFunction.bind("open", INT, POINTER, INT);
    private static final NativeFunction IOCTL = NativeFunction.bind("ioctl", INT, INT, LONG, POINTER);
    private static final int O_CLOEXEC = 0x80000;

    private final Host host;

    private HostDisk(Host host) {
        this.host = host;
    }

    /** The file system on a disk. */
    public enum FileSystem {
        EXT4,
        XFS;

        /**
         * Moves the files of every candidate and witness to a disk with this file system. Must be called before they
         * start. Removing the lab releases the disks.
         *
         * @throws LabException if this machine lacks loop devices or the file system
         */
        public void assign(Lab lab) throws IOException, InterruptedException {
            for (Host host : lab.hosts()) {
                if (host.hasAgent()) {
                    try {
                        new HostDisk(host).create(this, BASE_BYTES + lab.spec().files() * BYTES_PER_FILE);
                    } catch (IOException failure) {
                        throw new LabException(
                                "could not create the disk of " + host.name() + ": " + failure.getMessage()
                                        + "; run `scripts/check-host --disks`",
                                failure);
                    }
                }
            }
        }

        private List<String> formatCommand() {
            return switch (this) {
                // The image reads as zeros, so the journal needs no initialization.
                case EXT4 -> List.of("mkfs.ext4", "-q", "-m", "0", "-E", "nodiscard,lazy_journal_init=1");
                case XFS -> List.of("mkfs.xfs", "-q", "-K");
            };
        }
    }

    /** Returns the disk of a host, or empty if its files are on the machine's file system. */
    static Optional<HostDisk> of(Host host) {
        return Optional.of(new HostDisk(host)).filter(disk -> Files.exists(disk.image()));
    }

    private void create(FileSystem type, long bytes) throws IOException, InterruptedException {
        Commands.run("truncate", "-s", Long.toString(bytes), image().toString());
        List<String> format = new ArrayList<>(type.formatCommand());
        format.add(image().toString());
        Commands.run(format);
        mountRoot();
        for (String name : DIRECTORIES) {
            Commands.run("mv", host.directory().resolve(name).toString(), root().toString());
        }
        bindDirectories();
    }

    /** Makes all files durable. */
    void sync() throws IOException, InterruptedException {
        Commands.run("sync", "--file-system", root().toString());
    }

    /**
     * Stops all writes to the device, without flushing data or the journal. The host's processes must be stopped but
     * not killed yet, because both file systems write some files when they are closed.
     */
    void cutPower() throws IOException {
        try (Arena arena = Arena.ofConfined();
                var root = FileDescriptor.owning(OPEN.call(arena.allocateFrom(root().toString()), O_CLOEXEC))) {
            IOCTL.call(root.number(), SHUTDOWN, arena.allocateFrom(INT, NO_LOG_FLUSH));
        }
    }

    /** Discards the page cache after {@link #cutPower}, and replays the journal. No process may use the disk. */
    void remount() throws IOException, InterruptedException {
        for (String name : DIRECTORIES) {
            Mounts.detach(host.directory().resolve(name));
        }
        Mounts.detach(root());
        LoopDevices.awaitRelease(image()); // Otherwise mount(8) would return the old instance of the file system.
        mountRoot();
        bindDirectories();
    }

    private void mountRoot() throws IOException, InterruptedException {
        Commands.run(
                "mount",
                "-o",
                "loop",
                image().toString(),
                Files.createDirectories(root()).toString());
    }

    private void bindDirectories() throws IOException, InterruptedException {
        for (String name : DIRECTORIES) {
            Path target = Files.createDirectories(host.directory().resolve(name));
            Commands.run("mount", "--bind", root().resolve(name).toString(), target.toString());
        }
    }

    /** Makes all writes to a host's disk block, or lets them continue. The host must have a disk. */
    public static void setStalled(Host host, boolean stalled) throws IOException, InterruptedException {
        Commands.run(
                "fsfreeze",
                stalled ? "--freeze" : "--unfreeze",
                of(host).orElseThrow().root().toString());
    }

    /** Ends an fsfreeze(8), which would keep processes from exiting and the loop device from being released. */
    static void thawIfDisk(Path mountPoint) throws IOException, InterruptedException {
        if (mountPoint.endsWith("disk")) {
            Commands.tryRun(List.of("fsfreeze", "--unfreeze", mountPoint.toString())); // Fails unless it is frozen.
        }
    }

    private Path image() {
        return host.directory().resolve("disk.img");
    }

    private Path root() {
        return host.directory().resolve("disk");
    }
}
