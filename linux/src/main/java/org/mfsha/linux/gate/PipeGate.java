package org.mfsha.linux.gate;

import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;

import java.io.IOException;
import java.lang.System.Logger.Level;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.mfsha.linux.Errno;
import org.mfsha.linux.FileDescriptor;
import org.mfsha.linux.LinuxException;
import org.mfsha.linux.ProcessState;

/** Implements the {@link Gate} with a named pipe (fifo(7)). The package documentation explains the steps. */
public final class PipeGate implements Gate {
    private static final System.Logger LOG = System.getLogger(PipeGate.class.getName());

    /** The gate's directory as mfsmaster reaches it; see {@code GATE_DIRECTORY_FD} in {@code native/guard/guard.h}. */
    private static final Path INHERITED_DIRECTORY = Path.of("/proc/self/fd/100");

    /** The names of the links in the data directory, and of their targets. mfsmaster accepts them as changelogs. */
    private static final List<String> LINKS = List.of("changelog_ml.0.mfs", "changelog_ml.1.mfs");

    /** The pipe for the entries. The guard opens it by this name. */
    private static final String ENTRIES = "entries";

    private static final String STUB = "stub";
    private static final String HIDDEN_CHANGELOG = "loading.changelog";

    /**
     * A changelog that cannot be replayed. It makes an mfsmaster fail that cannot follow the links, and that would
     * otherwise start from the checkpoint alone.
     */
    private static final String TRIPWIRE = "changelog_ml.2.mfs";

    /**
     * New entries are passed in batches, because a wakeup of mfsmaster costs more than the replay. Even under full
     * load, it replays the entries of one interval in about a millisecond.
     */
    private static final Duration BATCH_INTERVAL = Duration.ofMillis(100);

    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(5);

    /** The default capacity of a pipe (pipe(7)). */
    private static final int BUFFER_BYTES = 64 * 1024;

    private enum Step {
        FIRST_PROBE,
        SECOND_PROBE,
        OPEN_FOR_REPLAY,
        REPLAY
    }

    private final Path directory;
    private final Path changelog;
    private final LongSupplier completeBytes;
    private final LongSupplier nextVersion;
    private final byte[] stub;
    private final Semaphore wakeups = new Semaphore(0);
    private final AtomicLong replayedVersion;
    private final CompletableFuture<Void> finished = new CompletableFuture<>();
    /** Kept open, because the owner of the data directory could put another file under its name. */
    private Optional<FileChannel> tripwire = Optional.empty();

    private Step step = Step.FIRST_PROBE;
    private String acceptedLink = "";
    private volatile Optional<Thread> feeder = Optional.empty();
    private volatile long passedBytes;
    private volatile long passedVersion;
    private volatile long masterPid;
    private volatile boolean released;
    private volatile boolean closed;

    private PipeGate(
            Path directory,
            Path changelog,
            long checkpointVersion,
            LongSupplier completeBytes,
            LongSupplier nextVersion) {
        this.directory = directory;
        this.changelog = changelog;
        this.completeBytes = completeBytes;
        this.nextVersion = nextVersion;
        this.replayedVersion = new AtomicLong(checkpointVersion);
        // MooseFS 3 finds the last version only in a file with two lines (changelog_findlastversion). The entry
        // fails because inode 0 does not exist; MooseFS 3 would ignore a syntax error (restore.c, restore_file).
        this.stub = (checkpointVersion + ": 1|ACCESS(0)\n").repeat(2).getBytes(StandardCharsets.US_ASCII);
    }

    /**
     * Prepares a data directory for an mfsmaster that has not been started yet.
     *
     * @param directory a temporary directory to create for the pipes, to be passed to the guard's option
     *     {@code --gate}. Its parent must be inaccessible to untrusted users
     * @param changelog the only changelog in the data directory
     * @param checkpointVersion the version of the checkpoint in the data directory
     * @param completeBytes supplies the length of the complete lines in the changelog; thread-safe and never decreasing
     * @param nextVersion supplies the version after the last of those lines; likewise
     */
    public static PipeGate open(
            Path directory,
            Path changelog,
            long checkpointVersion,
            LongSupplier completeBytes,
            LongSupplier nextVersion)
            throws IOException {
        var gate = new PipeGate(directory, changelog, checkpointVersion, completeBytes, nextVersion);
        try {
            gate.createFiles();
            return gate;
        } catch (IOException e) {
            try {
                gate.removeFiles();
            } catch (IOException cleanup) {
                e.addSuppressed(cleanup);
            }
            throw e;
        }
    }

    /** Deletes the directory of a gate, if it exists. A crash during the startup of a standby leaves it behind. */
    public static void deleteDirectory(Path directory) throws IOException {
        for (String name : List.of(LINKS.get(0), LINKS.get(1), ENTRIES, STUB)) {
            Files.deleteIfExists(directory.resolve(name));
        }
        Files.deleteIfExists(directory);
    }

    private void createFiles() throws IOException {
        deleteDirectory(directory);
        // Permissions are set explicitly, because the umask may exclude mfsmaster's user.
        Files.setPosixFilePermissions(Files.createDirectory(directory), PosixFilePermissions.fromString("rwxr-xr-x"));
        makeReadable(Files.write(directory.resolve(STUB), stub));
        createPipe(ENTRIES);
        for (String link : LINKS) {
            createPipe(link);
            Files.createSymbolicLink(changelog.resolveSibling(link), INHERITED_DIRECTORY.resolve(link));
        }
        Path invalid = changelog.resolveSibling(TRIPWIRE);
        tripwire = Optional.of(FileChannel.open(invalid, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE));
        Channels.newOutputStream(tripwire.get()).write(stub);
        makeReadable(invalid);
        Files.move(changelog, changelog.resolveSibling(HIDDEN_CHANGELOG), ATOMIC_MOVE);
    }

    private void createPipe(String name) throws IOException {
        FileDescriptor.createPipe(directory.resolve(name));
        // Unlike makeReadable, this does not open the pipe, which would block.
        Files.setPosixFilePermissions(directory.resolve(name), PosixFilePermissions.fromString("rw-r--r--"));
    }

    private static void makeReadable(Path file) throws IOException {
        // The owner of the data directory could replace the file with a link.
        Files.getFileAttributeView(file, PosixFileAttributeView.class, LinkOption.NOFOLLOW_LINKS)
                .setPermissions(PosixFilePermissions.fromString("rw-r--r--"));
    }

    private void removeFiles() throws IOException {
        if (tripwire.isPresent()) {
            tripwire.get().close();
        }
        Path hidden = changelog.resolveSibling(HIDDEN_CHANGELOG);
        if (Files.exists(hidden, LinkOption.NOFOLLOW_LINKS)) {
            Files.move(hidden, changelog, ATOMIC_MOVE);
        }
        for (String link : LINKS) {
            Files.deleteIfExists(changelog.resolveSibling(link));
        }
        Files.deleteIfExists(changelog.resolveSibling(TRIPWIRE));
        deleteDirectory(directory);
    }

    @Override
    public boolean poll(long pid) throws IOException {
        masterPid = pid;
        switch (step) {
            case FIRST_PROBE -> respondToFirstProbe();
            case SECOND_PROBE -> respondToSecondProbe();
            case OPEN_FOR_REPLAY -> startReplay();
            case REPLAY -> {
                // A write makes the reader runnable. If it is asleep afterwards, it has emptied the pipe and has
                // replayed everything that it had read.
                return passedBytes == completeBytes.getAsLong() && ProcessState.of(pid) == ProcessState.SLEEPING;
            }
        }
        return false;
    }

    private void respondToFirstProbe() throws IOException {
        for (String link : LINKS) {
            Optional<FileDescriptor> opened = openIfReaderPresent(link);
            if (opened.isPresent()) {
                try (FileDescriptor pipe = opened.get();
                        Arena arena = Arena.ofConfined()) {
                    replace(link, STUB);
                    acceptedLink = link;
                    step = Step.SECOND_PROBE;
                    var _ = writeIfReaderPresent(pipe, arena.allocateFrom(ValueLayout.JAVA_BYTE, stub));
                }
                return;
            }
        }
    }

    private void respondToSecondProbe() throws IOException {
        String other = LINKS.get(1 - LINKS.indexOf(acceptedLink));
        Optional<FileDescriptor> opened = openIfReaderPresent(other);
        if (opened.isPresent()) {
            try (FileDescriptor _ = opened.get()) {
                replace(acceptedLink, ENTRIES);
                Files.delete(directory.resolve(other));
                tripwire.orElseThrow().truncate(0);
                step = Step.OPEN_FOR_REPLAY;
            }
        }
    }

    private void startReplay() throws IOException {
        Optional<FileDescriptor> opened = openIfReaderPresent(acceptedLink);
        if (opened.isEmpty()) {
            return;
        }
        FileDescriptor pipe = opened.get();
        FileChannel file;
        try {
            removeFiles();
            file = FileChannel.open(changelog, StandardOpenOption.READ, LinkOption.NOFOLLOW_LINKS);
        } catch (IOException e) {
            pipe.close();
            throw e;
        }
        step = Step.REPLAY;
        feeder = Optional.of(Thread.ofPlatform().daemon().name("gate").start(() -> feed(file, pipe)));
    }

    private void replace(String name, String replacement) throws IOException {
        Files.move(directory.resolve(replacement), directory.resolve(name), ATOMIC_MOVE);
    }

    /** Opens a pipe for writing. That succeeds only if a reader has it open or is blocked opening it (fifo(7)). */
    private Optional<FileDescriptor> openIfReaderPresent(String name) throws LinuxException {
        try {
            return Optional.of(FileDescriptor.openForWriting(directory.resolve(name)));
        } catch (LinuxException e) {
            if (e.errno() != Errno.ENXIO) {
                throw e;
            }
            return Optional.empty();
        }
    }

    /** Writes all data, and returns false if the reader exits or the gate is closed first. */
    private boolean writeIfReaderPresent(FileDescriptor pipe, MemorySegment data) throws LinuxException {
        long written = 0;
        while (written < data.byteSize() && !closed) {
            try {
                written += pipe.write(data.asSlice(written));
            } catch (LinuxException e) {
                switch (e.errno()) {
                    case Errno.EAGAIN -> pipe.awaitWritable(BATCH_INTERVAL);
                    case Errno.EPIPE -> {
                        return false; // The guard reports the exit of mfsmaster.
                    }
                    default -> throw e;
                }
            }
        }
        return written == data.byteSize();
    }

    private void feed(FileChannel file, FileDescriptor pipe) {
        try (file;
                pipe;
                Arena arena = Arena.ofConfined()) {
            MemorySegment buffer = arena.allocate(BUFFER_BYTES);
            boolean last = false;
            while (passNewEntries(file, pipe, buffer) && !closed) {
                if (last) {
                    pipe.close();
                    finished.complete(null);
                    return;
                }
                if (!released && wakeups.tryAcquire(BATCH_INTERVAL.toMillis(), TimeUnit.MILLISECONDS)) {
                    wakeups.drainPermits();
                }
                last = released;
                var _ = replayedVersion(); // Under load, mfsmaster is most likely to be idle just before a batch.
            }
        } catch (IOException | InterruptedException e) {
            finished.completeExceptionally(e);
        }
    }

    private boolean passNewEntries(FileChannel file, FileDescriptor pipe, MemorySegment buffer) throws IOException {
        long version = nextVersion.getAsLong();
        long end = completeBytes.getAsLong();
        for (long offset = passedBytes; offset < end; ) {
            ByteBuffer target =
                    buffer.asSlice(0, Math.min(BUFFER_BYTES, end - offset)).asByteBuffer();
            int length = file.read(target, offset);
            if (length < 0) {
                throw new IOException(changelog + ": file was truncated externally; expected " + end + " bytes");
            }
            if (!writeIfReaderPresent(pipe, buffer.asSlice(0, length))) {
                return false;
            }
            offset += length;
            passedBytes = offset;
        }
        passedVersion = version;
        return true;
    }

    @Override
    public boolean isConnected() {
        return step == Step.REPLAY;
    }

    @Override
    public long passedBytes() {
        return passedBytes;
    }

    @Override
    public long replayedVersion() {
        long passed = passedVersion;
        try {
            if (passed > replayedVersion.get() && ProcessState.of(masterPid) == ProcessState.SLEEPING) { // As in poll.
                return replayedVersion.accumulateAndGet(passed, Math::max);
            }
        } catch (IOException e) {
            LOG.log(Level.DEBUG, "could not read the state of mfsmaster, so its entries count as not replayed", e);
        }
        return replayedVersion.get();
    }

    @Override
    public void flush() {
        wakeups.release();
    }

    @Override
    public void release() {
        released = true;
        flush();
    }

    @Override
    public CompletableFuture<Void> finished() {
        return finished;
    }

    @Override
    public void close() throws IOException {
        closed = true;
        flush();
        try {
            if (feeder.isEmpty()) {
                removeFiles();
            } else if (!feeder.get().join(CLOSE_TIMEOUT)) {
                throw new IOException("could not stop the gate: a read of " + changelog + " does not return");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
