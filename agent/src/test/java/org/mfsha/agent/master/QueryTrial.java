package org.mfsha.agent.master;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mfsha.agent.master.ClientRequest.ROOT;
import static org.mfsha.agent.master.ClientRequest.openForReading;
import static org.mfsha.agent.master.ClientRequest.readdir;
import static org.mfsha.agent.master.ClientRequest.user;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import org.mfsha.agent.master.ClientRequest.RequestType;
import org.mfsha.agent.master.RandomChanges.Kind;
import org.mfsha.agent.master.RandomChanges.Name;
import org.mfsha.moosefs.files.ChangelogEntry;

/**
 * Compares the answers to queries with the acknowledged state. Each round sends random queries, cuts off the standby,
 * makes random changes, and repeats the queries. Each query has its own connection, so that no other reply delays it.
 */
final class QueryTrial {
    static final String VIOLATION = "shows an unacknowledged change";

    private static final List<RequestType> QUERIES = List.of(
            RequestType.LOOKUP,
            RequestType.LOOKUP,
            RequestType.LOOKUP,
            RequestType.GETATTR,
            RequestType.GETATTR,
            RequestType.READDIR,
            RequestType.ACCESS,
            RequestType.OPEN,
            RequestType.READ_CHUNK,
            RequestType.READLINK,
            RequestType.GETXATTR,
            RequestType.GETFACL);
    private static final int CONNECTIONS_PER_QUERY = 4;
    private static final int MAX_CHANGES = 3;
    private static final int ATTRIBUTE_BYTES = 36;
    private static final Set<String> ENTRIES_OF_QUERIES = Set.of("ACCESS", "ACQUIRE", "RELEASE");

    private record Reader(ClientConnection connection, RequestType type, int root) {}

    private record Query(ClientConnection connection, ClientRequest request) {}

    private record Change(Kind kind, ClientConnection connection, ClientRequest request) {}

    private final Random random = new Random(1);
    private final InterposedMaster master;
    private final RandomChanges generator;
    private final EarlyOpens opens = new EarlyOpens();
    private final List<Reader> readers = new ArrayList<>();
    private final List<ClientConnection> openers = new ArrayList<>();
    private final List<ClientConnection> writers = new ArrayList<>();
    private final List<ClientConnection> trashWriters = new ArrayList<>();
    private final Set<Kind> succeeded = EnumSet.noneOf(Kind.class);

    /** For each successful query beside unacknowledged entries, 1 if it was answered early, and otherwise 0. */
    private final Map<RequestType, IntSummaryStatistics> answeredEarly = new EnumMap<>(RequestType.class);

    private QueryTrial(InterposedMaster master) throws IOException {
        this.master = master;
        generator = new RandomChanges(master, random);
        addReaders("/", ROOT);
        addReaders("/" + RandomChanges.EXPORT, generator.export());
        for (int i = 0; i < MAX_CHANGES; i++) {
            writers.add(ClientConnection.mount(master, "/"));
            trashWriters.add(ClientConnection.mountTrash(master));
        }
    }

    /** Starts a round with each kind of change, as often as given. */
    static void run(InterposedMaster master, int repetitions) throws IOException {
        var trial = new QueryTrial(master);
        for (int i = 0; i < repetitions; i++) {
            for (Kind kind : Kind.values()) {
                trial.runRound(kind);
            }
        }
        trial.opens.verify(master);
        assertThat(trial.succeeded).containsExactly(Kind.values());
        assertThat(trial.answeredEarly).containsOnlyKeys(Set.copyOf(QUERIES));
        trial.answeredEarly.forEach((type, early) -> assertThat(early.getAverage())
                .as("the share of early answers to %s", type)
                .isGreaterThan(0.15));
    }

    /** Opens have their own session, because the notifications about open files would delay the other replies. */
    private void addReaders(String path, int root) throws IOException {
        ClientConnection others = ClientConnection.mount(master, path);
        ClientConnection opener = ClientConnection.mount(master, path);
        openers.add(opener);
        for (RequestType type : QUERIES) {
            for (int i = 0; i < CONNECTIONS_PER_QUERY; i++) {
                readers.add(new Reader((type == RequestType.OPEN ? opener : others).twin(master), type, root));
            }
        }
    }

    private void runRound(Kind first) throws IOException {
        List<Change> changes = prepareChanges(first);
        List<Query> queries = readers.stream()
                .map(reader -> new Query(reader.connection, randomQuery(reader)))
                .toList();
        Map<Query, String> expected = new HashMap<>();
        long acknowledged = askAndCutOffStandby(queries, expected);
        for (Change change : changes) {
            change.connection.send(change.request);
            master.catchUp();
        }
        List<Query> held = askAndCompare(queries, expected, acknowledged);
        master.reconnectStandby();
        for (Change change : changes) {
            if (generator.finish(change.request, change.connection.await())) {
                succeeded.add(change.kind);
            }
        }
        for (Query query : held) {
            count(query, query.connection.await(), 0);
        }
    }

    private List<Change> prepareChanges(Kind first) throws IOException {
        generator.startRound();
        List<Change> changes = new ArrayList<>();
        for (int i = 0; i < MAX_CHANGES; i++) {
            // mfsmaster closes idle connections.
            writers.get(i).call(RequestType.SUSTAINED_INODES.of());
            trashWriters.get(i).call(RequestType.TIME_SYNC.of());
            Kind kind = i == 0 ? first : List.of(Kind.values()).get(random.nextInt(Kind.values().length));
            if (i == 0 || (random.nextInt(3) == 0 && !kind.locksChunk())) {
                boolean inTrash = kind == Kind.UNDELETE || kind == Kind.PURGE;
                changes.add(new Change(kind, (inTrash ? trashWriters : writers).get(i), generator.prepare(kind)));
            }
        }
        return changes;
    }

    /** Collects the answers of the acknowledged state, again if a timer of mfsmaster has changed it meanwhile. */
    private long askAndCutOffStandby(List<Query> queries, Map<Query, String> answers) throws IOException {
        List<Query> answerable = queries.stream()
                .filter(query -> query.request.type() != RequestType.READ_CHUNK
                        || query.request.inode() != generator.lockedInode())
                .toList();
        while (true) {
            long start = master.catchUp();
            for (Query query : answerable) {
                query.connection.send(query.request);
            }
            for (Query query : answerable) {
                answers.put(query, comparable(query.request, query.connection.await()));
            }
            for (ClientConnection opener : openers) {
                opener.call(RequestType.SUSTAINED_INODES.of()); // Closes all files.
            }
            long acknowledged = master.cutOffStandby();
            if (master.entriesFrom(start).stream()
                    .allMatch(entry ->
                            ENTRIES_OF_QUERIES.contains(entry.operationName().orElseThrow()))) {
                return acknowledged;
            }
            master.reconnectStandby();
        }
    }

    /** Returns the queries that are not answered. */
    private List<Query> askAndCompare(List<Query> queries, Map<Query, String> expected, long acknowledged)
            throws IOException {
        for (Query query : queries) {
            query.connection.send(query.request);
        }
        master.catchUp();
        List<ChangelogEntry> pending = master.entriesFrom(acknowledged);
        List<Query> held = new ArrayList<>();
        for (Query query : queries) {
            Optional<ByteBuffer> reply = query.connection.poll();
            if (reply.isEmpty()) {
                held.add(query);
                continue;
            }
            assertThat(comparable(query.request, reply.get()))
                    .as(
                            "the reply to %s in session %d %s of %s",
                            query.request, query.connection.session(), VIOLATION, pending)
                    .isEqualTo(expected.getOrDefault(query, "no reply while the chunk is locked"));
            if (!pending.isEmpty()) {
                count(query, reply.get(), 1);
            }
            if (query.request.type() == RequestType.OPEN && !ClientConnection.isError(reply.get())) {
                opens.add(
                        query.connection.session(), query.request.inode(), acknowledged, acknowledged + pending.size());
            }
        }
        return held;
    }

    private void count(Query query, ByteBuffer reply, int early) {
        int noAttribute = 38;
        if (!ClientConnection.isError(reply) || reply.get(4) == noAttribute) {
            answeredEarly
                    .computeIfAbsent(query.request.type(), _ -> new IntSummaryStatistics())
                    .accept(early);
        }
    }

    private ClientRequest randomQuery(Reader reader) {
        Name name = generator.nameToQuery();
        int directory = name.directory() == reader.root ? ROOT : name.directory();
        int own = name.inode() == reader.root ? ROOT : name.inode();
        int inode = own == 0 || random.nextInt(4) == 0 ? directory : own;
        int uid = random.nextBoolean() ? 0 : RandomChanges.USER;
        RequestType type = reader.type;
        return switch (type) {
            case LOOKUP ->
                random.nextInt(8) == 0
                        ? type.of(inode, random.nextBoolean() ? "." : "..", user(uid))
                        : type.of(directory, name.text(), user(uid));
            case GETATTR -> type.of(inode, (byte) random.nextInt(2), uid, uid);
            case READDIR -> readdir(random.nextBoolean() ? inode : directory, uid, random.nextBoolean());
            case ACCESS -> type.of(inode, user(uid), (short) (random.nextBoolean() ? 4 : random.nextInt(8)));
            case OPEN -> openForReading(inode, uid);
            case READ_CHUNK -> type.of(inode, 0, (byte) 0);
            case READLINK -> type.of(random.nextBoolean() ? inode : generator.symbolicLinkToQuery());
            case GETXATTR -> type.of(inode, random.nextBoolean() ? RandomChanges.ATTRIBUTE : "", (short) 0, user(uid));
            case GETFACL -> type.of(inode, (byte) 1);
            default -> throw new IllegalArgumentException(type + " is no query");
        };
    }

    /** Omits access times, directories' sizes, and whether the mount may keep its cache (datacachemgr.c). */
    private static String comparable(ClientRequest request, ByteBuffer reply) {
        byte[] bytes = new byte[reply.limit()];
        reply.get(0, bytes);
        if (bytes.length > ClientConnection.STATUS_REPLY_BYTES) {
            switch (request.type()) {
                case GETATTR -> maskAttributes(bytes, 4);
                case LOOKUP -> {
                    maskAttributes(bytes, 8);
                    bytes[8 + ATTRIBUTE_BYTES] &= ~4; // LOOKUP_KEEPCACHE
                }
                case OPEN -> {
                    maskAttributes(bytes, 5);
                    bytes[4] &= ~1; // OPEN_KEEPCACHE
                }
                case READDIR -> {
                    boolean hasAttributes = request.fields().get(2).equals((byte) 1);
                    for (int at = 12; hasAttributes && at < bytes.length; at += 5 + bytes[at] + ATTRIBUTE_BYTES) {
                        maskAttributes(bytes, at + 5 + bytes[at]);
                    }
                }
                default -> {}
            }
        }
        return HexFormat.of().formatHex(bytes);
    }

    /** For flags:8 type:4 mode:12 uid:32 gid:32 atime:32 mtime:32 ctime:32 links:32 size:64. */
    private static void maskAttributes(byte[] bytes, int start) {
        bytes[start] &= ~4; // MATTR_ALLOWDATACACHE
        Arrays.fill(bytes, start + 11, start + 15, (byte) 0);
        if (bytes[start + 1] >> 4 == 2) {
            Arrays.fill(bytes, start + 27, start + 35, (byte) 0);
        }
    }
}
