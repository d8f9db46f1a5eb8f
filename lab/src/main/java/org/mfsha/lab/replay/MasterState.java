package org.mfsha.lab.replay;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.mfsha.lab.Host;
import org.mfsha.lab.Lab;
import org.mfsha.lab.system.Commands;
import org.mfsha.linux.LinuxException;
import org.mfsha.moosefs.wire.Packet;
import org.mfsha.moosefs.wire.PacketChannel;

/** Reads the serving master's state as clients see it, as a set of facts that can be compared across a takeover. */
final class MasterState {
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    /** MFSCommunication.h, CLTOMA_LIST_ACQUIRED_LOCKS. */
    private static final int LIST_LOCKS = 534;

    private MasterState() {}

    /**
     * Returns attributes, extended attributes, ACLs, storage classes, trash times and quotas, read through a new mount
     * with empty caches.
     */
    static SortedSet<String> files(Lab lab) throws IOException, InterruptedException {
        Host client = lab.host("client1");
        SortedSet<String> facts = new TreeSet<>();
        try (Lab.TemporaryMount mount = lab.mountTemporarily(client.name());
                Stream<Path> walk = Files.walk(mount.path())) {
            List<String> objects = new ArrayList<>();
            for (Path path : walk.toList()) {
                // A takeover that reserves inode numbers changes the times of the root directory (FreeInodes).
                if (!path.equals(mount.path())) {
                    facts.add(mount.path().relativize(path) + " " + attributes(path));
                }
                // A line feed in a path would break up the records of the tools' output.
                if ((Files.isRegularFile(path) || Files.isDirectory(path))
                        && !path.toString().contains("\n")) {
                    objects.add(path.toString());
                }
            }
            for (String tool : List.of("mfsgetsclass", "mfsgettrashtime", "mfsgeteattr", "mfsgetquota")) {
                List<String> command =
                        new ArrayList<>(List.of(client.moosefs().program(tool).toString()));
                objects.stream()
                        .filter(path -> !tool.equals("mfsgetquota") || Files.isDirectory(Path.of(path)))
                        .forEach(command::add);
                String output = Commands.tryRun(client.namespace().inside(command))
                        .output()
                        .replace(mount.path().toString(), "");
                // A record starts with its path, and may have several lines.
                Stream.of(output.split("\n(?=/)")).forEach(record -> facts.add(tool + " " + record.strip()));
            }
        }
        return facts;
    }

    private static String attributes(Path path) throws IOException {
        var text = new StringBuilder(new TreeMap<>(Files.readAttributes(
                        path,
                        "unix:ino,mode,uid,gid,nlink,size,lastModifiedTime,ctime,rdev",
                        LinkOption.NOFOLLOW_LINKS))
                .toString());
        if (Files.isSymbolicLink(path)) {
            text.append(" -> ").append(Files.readSymbolicLink(path));
        }
        for (String name : RandomOperations.XATTRS) {
            try {
                int hash = Arrays.hashCode(Posix.getXattr(path, name));
                text.append(' ').append(name).append('=').append(hash);
            } catch (LinuxException _) {
                // The file does not have this attribute.
            }
        }
        return text.toString();
    }

    /**
     * A lock that the master has granted.
     *
     * @param range empty for a flock, whose type is omitted: MooseFS does not log a conversion
     *     (docs/reference/moosefs-defects.md)
     */
    record Lock(String file, long session, long owner, String range) {}

    /** Returns the locks on the {@link RandomOperations#LOCK_FILES}. */
    static Set<Lock> locks(Lab lab) throws IOException, InterruptedException {
        Set<Lock> locks = new HashSet<>();
        for (String file : RandomOperations.LOCK_FILES) {
            long inode = (Long) Files.getAttribute(lab.mount("client1").resolve(file), "unix:ino");
            for (ByteBuffer reply = listLocks(lab, inode); reply.hasRemaining(); ) {
                long session = reply.getInt();
                long owner = reply.getLong();
                reply.getInt(); // pid
                long start = reply.getLong();
                long end = reply.getLong();
                byte type = reply.get();
                locks.add(new Lock(file, session, owner, end == 0 ? "" : start + ".." + end + " type " + type));
            }
        }
        return locks;
    }

    private static ByteBuffer listLocks(Lab lab, long inode) throws IOException, InterruptedException {
        var master = new InetSocketAddress(Lab.VIRTUAL_IP, lab.spec().ports().clients());
        return lab.host("client1").namespace().call(() -> {
            try (PacketChannel channel = PacketChannel.connect(master, TIMEOUT, 1 << 20)) {
                channel.send(new Packet(
                        LIST_LOCKS,
                        ByteBuffer.allocate(Integer.BYTES).putInt((int) inode).array()));
                return ByteBuffer.wrap(channel.expect(LIST_LOCKS + 1, TIMEOUT).payload());
            }
        });
    }
}
