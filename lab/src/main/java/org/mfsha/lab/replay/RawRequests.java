package org.mfsha.lab.replay;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.mfsha.moosefs.wire.MooseVersion;
import org.mfsha.moosefs.wire.Packet;

/**
 * Generates requests that have a valid length but unusual values, and learns inodes and chunks from the replies. The
 * formats are those of matoclserv.c, 3.0.117 and 4.59.2. Performs no I/O, and is not thread-safe.
 *
 * <p>Sizes stay small, because MooseFS does not limit the memory that a client can make mfsmaster allocate. The
 * requests also avoid four defects of docs/reference/moosefs-defects.md: they never rename a directory into itself, end
 * only writes that were granted, omit the set-group-ID bit from the umask of a new directory, and do not wait for a
 * flock if that can crash mfsmaster.
 */
final class RawRequests {
    static final int READ_CHUNK = 432;
    static final int WRITE_CHUNK = 434;
    static final int OPEN_FILES = 700;
    private static final int WRITE_CHUNK_END = 436;
    private static final int MKNOD = 416;
    private static final int MKDIR = 418;
    private static final int CREATE = 482;
    private static final int SYMLINK = 414;
    private static final int LOOKUP = 406;
    private static final int ROOT = 1;
    private static final int SET_GROUP_ID = 02000;
    private static final int REMEMBERED = 12;
    private static final long CHUNK_BYTES = 1 << 26;
    private static final int FLOCK_SHARED = 2;
    private static final int FLOCK_TRY_EXCLUSIVE = 3;
    private static final int FLOCK_EXCLUSIVE = 4;
    private static final int FLOCK_RELEASE = 6;
    private static final MooseVersion FLOCK_CRASH_FIXED = new MooseVersion(4, 58, 1);

    private static final List<String> UNUSUAL_NAMES =
            List.of("", ".", "..", "a/b", "a\0", "\0", "\n", ",()%", "[1,2]", " ", "\u00ff", "x".repeat(255));

    /**
     * A kind of request.
     *
     * @param fields one letter for each field; see {@link #put}
     */
    private record Kind(String name, int type, String fields, int weight) {}

    private static final List<Kind> OF_MOUNTS = List.of(
            new Kind("lookup", LOOKUP, "#DNC", 2),
            new Kind("setattr", 410, "#IbCBmUUttBb", 3),
            new Kind("readlink", 412, "#I", 1),
            new Kind("symlink", SYMLINK, "#DNPC", 1),
            new Kind("mknod", MKNOD, "#DNbmmCt", 2),
            new Kind("mkdir", MKDIR, "#DEmuCb", 2),
            new Kind("unlink", 420, "#DNC", 3),
            new Kind("rmdir", 422, "#DEC", 1),
            new Kind("rename", 424, "#DSDTC", 1),
            new Kind("rename back", 424, "#DTDSC", 1),
            new Kind("rename to an unusual name", 424, "#DSDXC", 1),
            new Kind("link", 426, "#IDNC", 2),
            new Kind("readdir", 428, "#DCbnO", 1),
            new Kind("open", 430, "#FCB", 3),
            new Kind("read chunk", READ_CHUNK, "#VnB", 2),
            new Kind("write chunk", WRITE_CHUNK, "#VnB", 3),
            new Kind("end of write", WRITE_CHUNK_END, "#KFnLb", 3),
            new Kind("append", 438, "#bFFnnC", 1),
            new Kind("trash time", 444, "#IUtb", 2),
            new Kind("goal", 448, "#IUbb", 1),
            new Kind("truncate", 464, "#VbCL", 4),
            new Kind("repair", 466, "#FC", 1),
            new Kind("snapshot", 468, "#IDNCBm", 2),
            new Kind("extra attributes", 474, "#IUBb", 1),
            new Kind("quota", 476, "#DBttLLLtLLL", 1),
            new Kind("remove quota", 476, "#DB", 2),
            new Kind("setxattr", 480, "#INPbbC", 2),
            new Kind("create", CREATE, "#DNmmC", 4),
            new Kind("setfacl", 490, "#IUbmmmmA", 2),
            new Kind("flock", 492, "#VnOk", 6),
            new Kind("POSIX lock", 494, "#VnOnbbRR", 8),
            new Kind("archive", 496, "#I1U", 1),
            new Kind("open files", OPEN_FILES, "*", 3),
            new Kind("times", 701, "IttItt", 2));

    private static final List<Kind> OF_MOOSEFS_4 = List.of(
            new Kind("exchange", 424, "#DSDTCb", 2),
            new Kind("repair with flags", 466, "#FCb", 1),
            new Kind("recover", 382, "#FDPmCb", 1),
            new Kind("remove from trash", 384, "#FU", 1));

    private static final List<Kind> OF_THE_TRASH = List.of(
            new Kind("trash path", 456, "#FP", 1), new Kind("undelete", 458, "#F", 1), new Kind("purge", 460, "#F", 1));

    private final Random random;
    private final boolean mayWaitForFlock;
    private final List<Kind> ofMounts;
    private final List<Integer> files = new ArrayList<>(List.of(0));
    private final List<Integer> directories = new ArrayList<>(List.of(ROOT));
    private final List<Long> lockedChunks = new ArrayList<>();
    private final Map<Integer, Kind> pending = new TreeMap<>();
    private final Map<String, Integer> accepted = new TreeMap<>();
    private int nextId = 1;

    /** @param version the version of mfsmaster, which closes the connection after an unknown request */
    RawRequests(Random random, MooseVersion version) {
        this.random = random;
        this.mayWaitForFlock = version.major() < 4 || version.compareTo(FLOCK_CRASH_FIXED) >= 0;
        this.ofMounts = Stream.concat(OF_MOUNTS.stream(), version.major() >= 4 ? OF_MOOSEFS_4.stream() : Stream.empty())
                .flatMap(kind -> Stream.generate(() -> kind).limit(kind.weight))
                .toList();
        Stream.concat(ofMounts.stream(), OF_THE_TRASH.stream())
                .filter(kind -> kind.fields.startsWith("#"))
                .forEach(kind -> accepted.put(kind.name, 0));
    }

    /**
     * Returns a request for a mount.
     *
     * @param foreign an inode outside the session's export, which the request may name; 0 for none
     */
    Packet forMount(int foreign) {
        Kind kind = pick(ofMounts);
        return kind.type == WRITE_CHUNK_END && lockedChunks.isEmpty() ? forMount(foreign) : request(kind, foreign);
    }

    /** Returns a request for a session that has mounted the trash. */
    Packet forTrash() {
        return request(pick(OF_THE_TRASH), 0);
    }

    /** Returns the requests that release all chunk locks which were granted so far. */
    List<Packet> endsOfWrites() {
        List<Packet> ends = lockedChunks.stream()
                .distinct()
                .map(chunk -> new Packet(
                        WRITE_CHUNK_END,
                        ByteBuffer.allocate(25).putInt(nextId++).putLong(chunk).array()))
                .toList();
        lockedChunks.clear();
        return ends;
    }

    /** Returns how often mfsmaster has accepted each kind of request that has a reply. */
    Map<String, Integer> accepted() {
        return accepted;
    }

    private Packet request(Kind kind, int foreign) {
        ByteBuffer payload = ByteBuffer.allocate(32 << 10);
        if (kind.fields.startsWith("#")) {
            pending.put(nextId, kind);
        }
        kind.fields.chars().forEach(field -> put(payload, (char) field, foreign));
        return RawSession.packet(kind.type, payload);
    }

    private void put(ByteBuffer out, char field, int foreign) {
        switch (field) {
            case '#' -> out.putInt(nextId++);
            case 'F' -> out.putInt(file());
            case 'D' -> out.putInt(random.nextInt(20) == 0 ? file() : pick(directories));
            case 'I' ->
                out.putInt(random.nextInt(3) == 0 ? pick(directories.subList(1, directories.size()), 0) : file());
            case 'V' -> out.putInt(anyFile(foreign));
            case 'K' -> {
                long chunk = pick(lockedChunks);
                lockedChunks.removeIf(locked -> locked == chunk); // It may be deleted once it is unlocked.
                out.putLong(chunk);
            }
            case 'N' -> putName(out, name());
            case 'S' -> putName(out, pick(List.of("a", "b")));
            case 'T' -> putName(out, pick(List.of("c", "d")));
            case 'E' -> putName(out, random.nextInt(4) > 0 ? pick(List.of("p", "q", "r")) : pick(UNUSUAL_NAMES));
            case 'X' -> putName(out, pick(UNUSUAL_NAMES));
            case 'P' -> {
                byte[] path = path();
                out.putInt(path.length).put(path);
            }
            case 'U' -> out.putInt(user());
            case 'C' -> {
                int groups = random.nextInt(1, 4);
                out.putInt(user()).putInt(groups);
                Stream.generate(this::user).limit(groups).forEach(out::putInt);
            }
            case 'A' -> {
                int users = random.nextInt(3);
                int groups = random.nextInt(3);
                out.putShort((short) users).putShort((short) groups);
                for (int entry = 0; entry < users + groups; entry++) {
                    out.putInt(user()).putShort((short) random.nextInt(9));
                }
            }
            case '1' -> out.put((byte) random.nextInt(2));
            case 'b' -> out.put((byte) smallNumber());
            case 'k' -> {
                int command = smallNumber();
                // mfsmaster treats an unknown command like FLOCK_EXCLUSIVE.
                boolean waits = command == FLOCK_SHARED || command == FLOCK_EXCLUSIVE || command > FLOCK_RELEASE;
                out.put((byte) (waits && !mayWaitForFlock ? FLOCK_TRY_EXCLUSIVE : command));
            }
            case 'B' -> {
                int mask = random.nextInt(256); // Each flag is set in a quarter of the requests.
                out.put((byte) (mask & random.nextInt(256)));
            }
            case 'm' -> out.putShort((short) (random.nextBoolean() ? pick(List.of(0, 0777, 022)) : random.nextInt()));
            case 'u' -> out.putShort((short) (random.nextInt() & ~SET_GROUP_ID));
            case 'n' -> out.putInt(random.nextInt(20) == 0 ? Integer.MIN_VALUE : random.nextInt(3));
            case 't' -> out.putInt(pick(List.of(0, 1, 3_600, 86_400, 1_700_000_000, Integer.MAX_VALUE, -1)));
            case 'O' -> out.putLong(pick(List.of(0L, 1L, 2L, -1L)));
            case 'R' -> out.putLong(pick(List.of(0L, 0L, 1L, 10L, 20L, Long.MAX_VALUE, -1L, -1L)));
            case 'L' -> out.putLong(pick(List.of(0L, 1L, 70_000L, CHUNK_BYTES, CHUNK_BYTES + 1, 3 * CHUNK_BYTES)));
            case '*' -> {
                // The long list exceeds the proxy's buffer for one message.
                int count = random.nextInt(200) == 0 ? 6_000 : random.nextInt(20);
                for (int entry = 0; entry < count; entry++) {
                    // The higher numbers may be free, and a takeover may reserve them.
                    out.putInt(random.nextInt(4) == 0 ? files.getLast() + random.nextInt(100) : anyFile(foreign));
                }
            }
            default -> throw new IllegalArgumentException("unknown field " + field);
        }
    }

    private int smallNumber() {
        return random.nextInt(random.nextInt(4) == 0 ? 16 : 5);
    }

    private int anyFile(int foreign) {
        return foreign != 0 && random.nextBoolean() ? foreign : file();
    }

    private int file() {
        return random.nextInt(30) == 0 ? pick(List.of(0, Integer.MAX_VALUE, -1)) : pick(files);
    }

    private int user() {
        return pick(List.of(0, 0, 0, 0, 100, 1_002, -1));
    }

    private static void putName(ByteBuffer out, String name) {
        out.put((byte) name.length()).put(name.getBytes(StandardCharsets.ISO_8859_1));
    }

    /** Mostly returns one of a few names, so that requests meet each other. */
    private String name() {
        return pick(random.nextInt(4) > 0 ? List.of("a", "b", "c", "d") : UNUSUAL_NAMES);
    }

    /** Returns a path, which may be empty or contain invalid names. */
    byte[] path() {
        return Stream.generate(this::name)
                .limit(random.nextInt(4))
                .collect(Collectors.joining("/"))
                .getBytes(StandardCharsets.ISO_8859_1);
    }

    private <T> T pick(List<T> values) {
        return values.get(random.nextInt(values.size()));
    }

    private <T> T pick(List<T> values, T ifEmpty) {
        return values.isEmpty() ? ifEmpty : pick(values);
    }

    /** Processes a message from the master. */
    void onReply(Packet reply) {
        ByteBuffer fields = ByteBuffer.wrap(reply.payload());
        Kind kind = fields.limit() > Integer.BYTES ? pending.remove(fields.getInt(0)) : null;
        // An error reply has only the id and a status.
        if (kind == null || reply.type() != kind.type + 1 || (fields.limit() == 5 && fields.get(4) != 0)) {
            return;
        }
        accepted.merge(kind.name, 1, Integer::sum);
        switch (kind.type) {
            case MKDIR -> remember(directories, fields.getInt(4));
            case MKNOD, SYMLINK -> remember(files, fields.getInt(4));
            case CREATE -> remember(files, fields.getInt(5));
            case WRITE_CHUNK -> lockedChunks.add(fields.getLong(13));
            default -> {}
        }
    }

    /** Keeps the first element, and the most recent ones. */
    private static void remember(List<Integer> inodes, int inode) {
        inodes.add(inode);
        if (inodes.size() > REMEMBERED) {
            inodes.remove(/* index */ 1);
        }
    }
}
