package org.mfsha.linux;

import static org.mfsha.linux.NativeFunction.INT;
import static org.mfsha.linux.NativeFunction.POINTER;

import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Detects that a name has appeared in one of several directories, even if it was removed again (inotify(7)). Unlike
 * with Java's WatchService, a check covers all events that precede it. Not thread-safe.
 */
public final class CreationWatch implements AutoCloseable {
    private static final NativeFunction INIT = NativeFunction.bind("inotify_init1", INT, INT);
    private static final NativeFunction ADD = NativeFunction.bind("inotify_add_watch", INT, INT, POINTER, INT);
    private static final int IN_NONBLOCK = 0x800;
    private static final int IN_CLOEXEC = 0x80000;
    private static final int IN_MOVED_TO = 0x80;
    private static final int IN_CREATE = 0x100;

    // Offsets in struct inotify_event, which starts with the watch descriptor.
    private static final int NAME_LENGTH = 12;
    private static final int NAME = 16;

    private static final int BUFFER_BYTES = 4_096;

    private final FileDescriptor events;
    private final String name;
    private final Map<Integer, Path> files = new HashMap<>();

    /**
     * Starts watching existing directories.
     *
     * @throws LinuxException for example if this user has reached a limit in /proc/sys/fs/inotify
     */
    public CreationWatch(List<Path> directories, String name) throws LinuxException {
        this.name = name;
        this.events = FileDescriptor.owning(INIT.call(IN_NONBLOCK | IN_CLOEXEC));
        try (Arena arena = Arena.ofConfined()) {
            for (Path directory : directories) {
                MemorySegment path = arena.allocateFrom(directory.toString());
                files.put((int) ADD.call(events.number(), path, IN_CREATE | IN_MOVED_TO), directory.resolve(name));
            }
        } catch (LinuxException e) {
            events.close();
            throw e;
        }
    }

    /**
     * Returns a file with the name that exists, or has been created since the last call. If the kernel has dropped
     * events, returns the name without a directory. Does not block.
     */
    public Optional<Path> poll() throws LinuxException {
        // A file is visible slightly before its event is queued, but cannot be removed until then.
        for (Path file : files.values()) {
            if (Files.exists(file, LinkOption.NOFOLLOW_LINKS)) {
                return Optional.of(file);
            }
        }
        try (Arena arena = Arena.ofConfined()) {
            MemorySegment buffer = arena.allocate(BUFFER_BYTES, Integer.BYTES);
            for (var read = events.read(buffer); read.isPresent(); read = events.read(buffer)) {
                for (long at = 0; at < read.getAsInt(); at += NAME + buffer.get(INT, at + NAME_LENGTH)) {
                    // An event without a name reports an overflow of the queue, or the end of a watch.
                    if (buffer.get(INT, at + NAME_LENGTH) == 0 || name.equals(buffer.getString(at + NAME))) {
                        return Optional.of(files.getOrDefault(buffer.get(INT, at), Path.of(name)));
                    }
                }
            }
        }
        return Optional.empty();
    }

    @Override
    public void close() throws LinuxException {
        events.close();
    }
}
