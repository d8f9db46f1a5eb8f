package org.mfsha.agent.cluster.copies;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.mfsha.agent.network.requests.Requester;
import org.mfsha.agent.network.requests.Requests;
import org.mfsha.linux.BootClock;
import org.mfsha.moosefs.copies.SuspectCopies;
import org.mfsha.moosefs.copies.SuspectCopies.Group;
import org.mfsha.moosefs.copies.SuspectCopies.Knowledge;
import org.mfsha.node.workers.Failures;
import org.mfsha.node.workers.Workers;

/**
 * Passes the knowledge about suspect copies to an agent that starts: from the agents that have kept running, or else
 * from the files of all. Thread-safe.
 */
final class Handoff {
    private static final Logger LOG = System.getLogger(Handoff.class.getName());
    private static final Duration SAVE_INTERVAL = Duration.ofSeconds(2);

    /** A chunkserver that has not answered by then is reported as silent. */
    private static final Duration CONFIRMATION_TIME = Duration.ofMillis(500);

    /** A peer that could not be reached at first may still have been running all the time. */
    private static final int ATTEMPTS = 15;

    private final SuspectCopies suspects;
    private final SuspectFile file;
    private final Requester requester;
    private final Candidates candidates;
    private final CountDownLatch loaded = new CountDownLatch(1);

    /** Whether this agent knows more than the files. Until then, it leaves its own unchanged, and reads the others. */
    private volatile boolean isCurrent;

    /** Whether a running agent has replied, or none will. */
    private volatile boolean hasKnowledge;

    Handoff(SuspectCopies suspects, SuspectFile file, Requester requester, Candidates candidates) {
        this.suspects = suspects;
        this.file = file;
        this.requester = requester;
        this.candidates = candidates;
    }

    /** Records that this agent has heard from an mfsmaster, so that the files may become outdated. */
    void setCurrent() {
        isCurrent = true;
    }

    /** Obtains the knowledge, and then keeps the file current until the latch is released. */
    void run(CountDownLatch stop) throws InterruptedException {
        hasKnowledge = fetch(true);
        loaded.countDown();
        long saved = -1;
        int attempts = 0;
        while (!stop.await(SAVE_INTERVAL.toMillis(), TimeUnit.MILLISECONDS)) {
            hasKnowledge = hasKnowledge || (isCurrent && ++attempts >= ATTEMPTS) || fetch(!isCurrent);
            long revision = suspects.revision();
            try {
                if (isCurrent && revision != saved) {
                    file.write(suspects.toStore());
                    saved = revision;
                }
            } catch (IOException e) {
                // The disk monitor reports a disk that cannot be written.
                LOG.log(Level.DEBUG, "could not store the suspect copies: {0}", e.getMessage());
            }
        }
    }

    /** Waits until the first attempt to obtain the knowledge has ended, or until the time has passed. */
    boolean awaitLoaded(Duration timeout) throws InterruptedException {
        return loaded.await(timeout.toNanos(), TimeUnit.NANOSECONDS);
    }

    /** Returns whether a running agent has replied. Its knowledge is better than that of any file. */
    private boolean fetch(boolean usesFiles) throws InterruptedException {
        Queue<Requests.Suspects> replies = new ConcurrentLinkedQueue<>();
        Workers.runAll("fetch-suspect-copies", candidates.peers(), CopyVerifier.REPLY_TIMEOUT, peer -> {
            try {
                replies.add(requester.call(peer, Requests.SUSPECT_COPIES, Requests.EMPTY));
            } catch (IOException e) {
                LOG.log(Level.DEBUG, "could not fetch the suspect copies from {0}: {1}", peer, e.getMessage());
            }
        });
        boolean hasCurrent = replies.stream().anyMatch(Requests.Suspects::isCurrent);
        if (hasCurrent) {
            replies.stream()
                    .filter(Requests.Suspects::isCurrent)
                    .forEach(reply -> suspects.merge(reply.knowledge(), BootClock.nanos()));
            setCurrent();
        } else if (usesFiles) {
            replies.add(stored());
            List<List<Group>> files = replies.stream()
                    .sorted(Comparator.comparingLong(Requests.Suspects::storedAt)
                            .reversed())
                    .map(reply -> reply.knowledge().suspects())
                    .toList();
            suspects.mergeStored(
                    files.getFirst(),
                    files.stream().skip(1).flatMap(List::stream).toList(),
                    BootClock.nanos());
        }
        return hasCurrent;
    }

    private Requests.Suspects stored() {
        try {
            return new Requests.Suspects(Knowledge.stored(file.read()), false, file.storedAt(), false);
        } catch (IOException e) {
            LOG.log(Level.WARNING, "could not read the suspect chunk copies: {0}", Failures.message(e));
            return new Requests.Suspects(Knowledge.stored(List.of()), false, 0, false);
        }
    }

    /** Replies to {@link Requests#SUSPECT_COPIES}, when it is known which chunkservers still answer. */
    Requests.Suspects reply(Function<String, Watch> watches) throws InterruptedException {
        if (loaded.getCount() > 0 || !isCurrent) {
            return stored();
        }
        long askedAt = BootClock.nanos();
        Workers.runAll(
                "confirm-chunkserver",
                suspects.silentSince(askedAt),
                CONFIRMATION_TIME,
                server -> watches.apply(server).confirm());
        boolean isAuthoritative = hasKnowledge && candidates.isLeader();
        return new Requests.Suspects(suspects.knowledge(askedAt, BootClock.nanos()), true, 0, isAuthoritative);
    }
}
