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
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.mfsha.lab.system.Commands;
import org.mfsha.lab.system.LoopDevices;
import org.mfsha.lab.system.Mounts;
import org.mfsha.linux.FileDescriptor;
import org.mfsha.linux.NativeFunction;

/**
 * Keeps some of a host's directories on a file system of their own, so that {@link Lab#powerOff} loses what the host
 * has not synced. A node has one such disk for {@code etc} and {@code var}, and a host with chunkservers has one for
 * their files. The loop device is like a disk with a battery-backed cache: it keeps every write that it has received,
 * and tears none. The lab syncs the file system only when the host boots. Not thread-safe.
 */
public final class HostDisk {
    private static final String NODE_DISK = "disk";
    private static final String CHUNK_DISK = "chunk-disk";

    /** The image is a sparse file, which occupies only the blocks that are written. */
    private static final long BASE_BYTES = 2L << 30;

    private static final long CHUNK_DISK_BYTES = 16L << 30;
    private static final long BYTES_PER_FILE = 1 << 10;

    /** {@code EXT4_IOC_SHUTDOWN} and {@code XFS_IOC_GOINGDOWN}; see ioctl_xfs_goingdown(2). */
    private static final long SHUTDOWN = 0x8004587DL;

    private static final int NO_LOG_FLUSH = 2;
    private static final NativeFunction OPEN = NativeFunction.bind("open", INT, POINTER, INT);
    private static final NativeFunction IOCTL = NativeFunction.bind("ioctl", INT, INT, LONG, POINTER);
    private static final int O_CLOEXEC = 0x80000;

    private final Host host;
    private final String name;

    private HostDisk(Host host, String name) {
        this.host = host;
        this.name = name;
    }

    /** The file system on a disk. */
    public enum FileSystem {
        EXT4,
        XFS;

        /**
         * Moves the files of every node and chunkserver to disks with this file system. Must be called after the
         * chunkservers are installed, and before anything starts. Removing the lab releases the disks.
         *
         * @throws LabException if this machine lacks loop devices or the file system
         */
        public void assign(Lab lab) throws IOException, InterruptedException {
            for (Host host : lab.hosts()) {
                try {
                    if (host.hasAgent()) {
                        new HostDisk(host, NODE_DISK)
                                .create(this, BASE_BYTES + lab.spec().files() * BYTES_PER_FILE);
                    }
                    var chunks = new HostDisk(host, CHUNK_DISK);
                    if (!chunks.directories().isEmpty()) {
                        chunks.create(this, CHUNK_DISK_BYTES);
                    }
                } catch (IOException failure) {
                    throw new LabException(
                            "could not create a disk of " + host.name() + ": " + failure.getMessage()
                                    + "; run `scripts/check-host --disks`",
                            failure);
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

    /** Returns the disks of a host; none if its files are on the machine's file system. */
    static List<HostDisk> of(Host host) {
        return Stream.of(new HostDisk(host, NODE_DISK), new HostDisk(host, CHUNK_DISK))
                .filter(disk -> Files.exists(disk.image()))
                .toList();
    }

    boolean hasChunks() {
        return name.equals(CHUNK_DISK);
    }

    /** Returns the names of the host's directories that belong on this disk. */
    private List<String> directories() {
        if (!hasChunks()) {
            return List.of("etc", "var");
        }
        if (host.kind() == HostKind.CHUNKSERVER) {
            return List.of("var");
        }
        return IntStream.iterate(1, number -> number + 1)
                .mapToObj(number -> new ChunkserverInstance(host, number).name(HostFiles.INSTALLED_CHUNKSERVER))
                .takeWhile(directory ->
                        Files.exists(host.directory().resolve(directory)) || Files.exists(root().resolve(directory)))
                .toList();
    }

    /** Makes the files of all chunkservers durable, as the kernel does after half a minute. */
    public static void syncChunks(Lab lab) throws IOException, InterruptedException {
        for (Host host : lab.hosts()) {
            for (HostDisk disk : of(host)) {
                if (disk.hasChunks()) {
                    disk.sync();
                }
            }
        }
    }

    private void create(FileSystem type, long bytes) throws IOException, InterruptedException {
        Commands.run("truncate", "-s", Long.toString(bytes), image().toString());
        List<String> format = new ArrayList<>(type.formatCommand());
        format.add(image().toString());
        Commands.run(format);
        mountRoot();
        for (String directory : directories()) {
            Commands.run("mv", host.directory().resolve(directory).toString(), root().toString());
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
        for (String directory : directories()) {
            Mounts.detach(host.directory().resolve(directory));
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
        for (String directory : directories()) {
            Path target = Files.createDirectories(host.directory().resolve(directory));
            Commands.run("mount", "--bind", root().resolve(directory).toString(), target.toString());
        }
    }

    /** Makes all writes to a node's disk block, or lets them continue. The node must have a disk. */
    public static void setStalled(Host host, boolean stalled) throws IOException, InterruptedException {
        Commands.run(
                "fsfreeze",
                stalled ? "--freeze" : "--unfreeze",
                new HostDisk(host, NODE_DISK).root().toString());
    }

    /** Ends an fsfreeze(8), which would keep processes from exiting and the loop device from being released. */
    static void thawIfDisk(Path mountPoint) throws IOException, InterruptedException {
        if (mountPoint.endsWith(NODE_DISK)) {
            Commands.tryRun(List.of("fsfreeze", "--unfreeze", mountPoint.toString())); // Fails unless it is frozen.
        }
    }

    private Path image() {
        return host.directory().resolve(name + ".img");
    }

    private Path root() {
        return host.directory().resolve(name);
    }
}
