package org.mfsha.moosefs.recovery.locks;

import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.mfsha.moosefs.recovery.clients.Client;
import org.mfsha.moosefs.recovery.protocol.Messages;
import org.mfsha.moosefs.recovery.protocol.Messages.Slot;
import org.mfsha.moosefs.wire.Packet;

/**
 * Unlocks the chunks of the {@link InheritedLocks} that no session can own. The master does not check which session
 * ends a write (filesystem.c, fs_writeend), so any connection that may write can carry an unlock, one at a time.
 */
final class Unlocks {
    private final InheritedLocks locks;
    private final Deque<InheritedLocks.Lock> due = new ArrayDeque<>();

    /** The chunk of each connection's unanswered unlock. */
    private final Map<Client, Long> inFlight = new HashMap<>();

    /** The connections on which the master has refused an unlock, because their export does not permit writes. */
    private final Set<Client> forbidden = new HashSet<>();

    Unlocks(InheritedLocks locks) {
        this.locks = locks;
    }

    /** Replaces the locks that are due, and starts to unlock them through these connections. */
    void start(List<InheritedLocks.Lock> dueLocks, Collection<Client> clients) {
        due.clear();
        due.addAll(dueLocks);
        clients.forEach(this::unlockNext);
    }

    private void unlockNext(Client client) {
        boolean usable = !client.isReadOnly() && !forbidden.contains(client);
        while (usable && !due.isEmpty() && !inFlight.containsKey(client)) {
            InheritedLocks.Lock lock = due.remove();
            if (locks.mayUnlock(lock)) {
                long chunkId = lock.write.chunkId();
                inFlight.put(client, chunkId);
                locks.ending(chunkId, true);
                client.toMaster(Messages.unlock(Client.UNLOCK_ID, chunkId));
            }
        }
    }

    void onReply(Client client, Packet reply, Consumer<Slot> onUnlocked) {
        Optional.ofNullable(inFlight.remove(client)).ifPresent(chunkId -> {
            if (Messages.isWriteForbidden(reply)) {
                forbidden.add(client);
                locks.ending(chunkId, false);
            } else {
                Optional<Slot> slot = locks.slotOf(chunkId);
                locks.unlocked(chunkId);
                slot.ifPresent(onUnlocked);
                unlockNext(client);
            }
        });
    }

    /** Forgets a connection. Another one repeats its unanswered unlock. */
    void remove(Client client) {
        forbidden.remove(client);
        Optional.ofNullable(inFlight.remove(client)).ifPresent(chunkId -> locks.ending(chunkId, false));
    }
}
