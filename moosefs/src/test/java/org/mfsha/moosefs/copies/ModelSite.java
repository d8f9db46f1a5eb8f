package org.mfsha.moosefs.copies;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import org.mfsha.moosefs.copies.CopyCheck.Outcome;
import org.mfsha.moosefs.wire.ChunkCopies;

/**
 * Models mfsmaster's versions, chunkservers with page caches, and the agents that watch them. A chunk has two blocks,
 * and a block's number is also its checksum.
 */
final class ModelSite implements CopyCheck.Site {
    static final Duration KERNEL_WRITEBACK = Duration.ofSeconds(35);
    static final int BLOCKS = 2;

    final Map<String, Server> servers = new TreeMap<>();
    final Map<Long, Chunk> chunks = new TreeMap<>();
    SuspectCopies suspects = new SuspectCopies();
    CopyCheck check = new CopyCheck(suspects);

    /** Sees the same writes and interruptions as the leader, and checks nothing. */
    SuspectCopies standby = new SuspectCopies();

    /** Runs before each request of a check, as a concurrent client or fault does. */
    Runnable beforeRequest = () -> {};

    /** The repairs that were sent, which the network may deliver again much later. */
    final List<Runnable> sentRepairs = new ArrayList<>();

    /** A reply of the leader that has not arrived yet. The standby sends no other request meanwhile. */
    Runnable pendingReply = () -> {};

    long now;
    private String checked = "";
    private int lastValue;

    static final class Chunk {
        final int[] confirmed = new int[BLOCKS];
        int version = 1;
        boolean needsIncrease;
    }

    static final class Copy {
        int version = 1;
        int[] cached = new int[BLOCKS];
        int[] stored = new int[BLOCKS];
        long dirtySince = -1;
    }

    final class Server implements ChunkCopies {
        final Map<Long, Copy> copies = new HashMap<>();
        boolean isUp = true;
        boolean isRegistered = true;

        private Optional<Copy> find(long chunk, int version) {
            beforeRequest.run();
            return Optional.ofNullable(copies.get(chunk)).filter(copy -> version == 0 || copy.version == version);
        }

        @Override
        public OptionalInt version(long chunk) {
            return find(chunk, 0).stream().mapToInt(copy -> copy.version).findAny();
        }

        @Override
        public Optional<int[]> checksums(long chunk, int version) {
            return find(chunk, version).map(copy -> copy.cached.clone());
        }

        @Override
        public byte[] read(long chunk, int version, int block) throws IOException {
            int value = find(chunk, version).orElseThrow(IOException::new).cached[block];
            return new byte[] {(byte) (value >> 8), (byte) value};
        }

        @Override
        public void write(long chunk, int version, int block, byte[] data) throws IOException {
            int value = (data[0] << 8) | (data[1] & 0xff);
            sentRepairs.add(() -> find(chunk, version).ifPresent(copy -> store(copy, block, value)));
            store(find(chunk, version).orElseThrow(IOException::new), block, value);
        }
    }

    ModelSite(String... names) {
        for (String name : names) {
            servers.put(name, new Server());
            agents().forEach(agent -> agent.answered(name, 0));
        }
    }

    private List<SuspectCopies> agents() {
        return List.of(suspects, standby);
    }

    Server server(String name) {
        return Optional.ofNullable(servers.get(name)).orElseThrow();
    }

    Chunk chunk(long id) {
        return Optional.ofNullable(chunks.get(id)).orElseThrow();
    }

    Copy copy(String name, long id) {
        return Optional.ofNullable(server(name).copies.get(id)).orElseThrow();
    }

    void create(long id, String... holders) {
        chunks.put(id, new Chunk());
        for (String holder : holders) {
            server(holder).copies.put(id, new Copy());
        }
    }

    List<String> validHolders(long id) {
        return servers.keySet().stream()
                .filter(name -> server(name).isRegistered && server(name).copies.containsKey(id))
                .filter(name -> copy(name, id).version == chunk(id).version)
                .toList();
    }

    /** Locks a chunk, and writes a block to its valid copies. Does nothing if it has none. */
    void startWrite(long id, int block) {
        Chunk chunk = chunk(id);
        List<String> holders = validHolders(id);
        if (!holders.isEmpty()) {
            chunk.version += chunk.needsIncrease ? 1 : 0;
            chunk.needsIncrease = false;
            chunk.confirmed[block] = ++lastValue;
            agents().forEach(agent -> agent.written(id, true, now, now));
            for (String holder : holders) {
                copy(holder, id).version = chunk.version;
                store(copy(holder, id), block, lastValue);
            }
        }
    }

    void write(long id, int block) {
        startWrite(id, block);
        agents().forEach(agent -> agent.written(id, false, now, now));
    }

    private void store(Copy copy, int block, int value) {
        copy.cached[block] = value;
        copy.dirtySince = copy.dirtySince < 0 ? now : copy.dirtySince;
    }

    /** Gives a chunkserver a copy of a valid one. MooseFS 4 syncs it. */
    void replicate(long id, String source, String target) {
        var replica = new Copy();
        replica.version = copy(source, id).version;
        replica.cached = copy(source, id).cached.clone();
        replica.stored = replica.cached.clone();
        server(target).copies.put(id, replica);
        chunk(id).needsIncrease = true;
    }

    void pass(Duration time) {
        now += time.toNanos();
        for (Map.Entry<String, Server> each : servers.entrySet()) {
            for (Copy copy : each.getValue().copies.values()) {
                if (copy.dirtySince >= 0 && now - copy.dirtySince >= KERNEL_WRITEBACK.toNanos()) {
                    copy.stored = copy.cached.clone();
                    copy.dirtySince = -1;
                }
            }
            if (each.getValue().isUp) {
                agents().forEach(agent -> agent.answered(each.getKey(), now));
            }
            agents().forEach(agent -> agent.listed(each.getKey(), !each.getValue().isRegistered, now));
        }
        agents().forEach(agent -> agent.expire(now));
    }

    /** Disconnects a chunkserver, as a restart or a network failure does. */
    void disconnect(String name) {
        server(name).isUp = false;
        setRegistered(name, false);
        agents().forEach(agent -> agent.interrupted(name));
    }

    void cutPower(String name) {
        disconnect(name);
        for (Copy copy : server(name).copies.values()) {
            copy.cached = copy.stored.clone();
            copy.dirtySince = -1;
        }
    }

    void setRegistered(String name, boolean isRegistered) {
        server(name).isRegistered = isRegistered;
        for (long id : server(name).copies.keySet()) {
            chunk(id).needsIncrease = true;
        }
    }

    void boot(String name) {
        server(name).isUp = true;
        agents().forEach(agent -> agent.answered(name, now));
        now++;
    }

    /** Boots a chunkserver, and lets it register after the check. Returns the outcomes. */
    Set<Outcome> admit(String name) {
        boot(name);
        Set<Outcome> outcomes = new HashSet<>();
        for (long id : suspects.chunksOn(name)) {
            Outcome outcome = check(name, id);
            for (; outcome == Outcome.BUSY; outcome = check(name, id)) {
                pass(Duration.ofSeconds(1));
            }
            outcomes.add(outcome);
        }
        askLeader().run();
        setRegistered(name, true);
        return outcomes;
    }

    /** Lets the leader reply to the standby, and returns the arrival of that reply. */
    Runnable askLeader() {
        deliverReply();
        SuspectCopies asking = standby;
        SuspectCopies.Question question = asking.question(++now);
        pass(Duration.ZERO);
        SuspectCopies.Knowledge reply = suspects.knowledge(now, now);
        now++;
        return () -> asking.adopt(question, reply, now);
    }

    void deliverReply() {
        pendingReply.run();
        pendingReply = () -> {};
    }

    /** Makes the standby the leader. A new agent becomes its standby. */
    void takeOver() {
        suspects = standby;
        check = new CopyCheck(suspects);
        standby = new SuspectCopies();
        standby.merge(suspects.knowledge(0, now), now);
    }

    /** Returns {@link Outcome#BUSY} after a failure too. */
    Outcome check(String name, long id) {
        checked = name;
        try {
            return check.check(name, id, this);
        } catch (IOException _) {
            return Outcome.BUSY;
        }
    }

    /** Replaces the agent with one that has only the given knowledge. */
    void restartAgent(SuspectCopies.Knowledge knowledge) {
        suspects = new SuspectCopies();
        check = new CopyCheck(suspects);
        suspects.merge(knowledge, now);
        pass(Duration.ZERO);
    }

    @Override
    public Optional<ChunkCopies> open(String name) {
        return server(name).isUp ? Optional.of(server(name)) : Optional.empty();
    }

    @Override
    public boolean isUnregistered() {
        return !server(checked).isRegistered;
    }

    @Override
    public long now() {
        return now;
    }
}
