package org.mfsha.agent.cluster;

import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import org.mfsha.linux.BootClock;

/**
 * Finds out whether a node's host has stopped responding, and not only its agent. The host may just be cut off, so the
 * result may end a wait, but never proves that the host has stopped writing. Not thread-safe.
 */
public final class HostSilence {
    /** The time between the end of one probe and the next, while the state is {@link State#UNCERTAIN}. */
    public static final Duration PROBE_INTERVAL = Duration.ofMillis(50);

    /** A host that pauses for this long, such as a virtual machine that migrates, never counts as silent. */
    static final Duration MAX_PAUSE = Duration.ofSeconds(1);

    private static final int PROBE_TIMEOUT_MILLIS = 100;

    private OptionalLong failingSince = OptionalLong.empty();

    /** The result of the probes so far. */
    public enum State {
        /** The host's kernel has answered the last probe. */
        RESPONDS,
        /** The last probe has failed, but the host may only be pausing. */
        UNCERTAIN,
        /** All probes have failed for longer than {@link #MAX_PAUSE}. */
        SILENT
    }

    /** Tries to connect to the host's agent at each of these addresses, for 0.1 s each. One answer is enough. */
    public State probe(List<InetSocketAddress> agent) {
        long startedAt = BootClock.nanos();
        return record(agent.stream().anyMatch(HostSilence::answers), startedAt);
    }

    /** @param startedAt when the probe was sent. The time in which it waited for an answer proves nothing */
    State record(boolean answered, long startedAt) {
        if (answered) {
            failingSince = OptionalLong.empty();
            return State.RESPONDS;
        }
        long since = failingSince.orElse(startedAt);
        failingSince = OptionalLong.of(since);
        return startedAt - since > MAX_PAUSE.toNanos() ? State.SILENT : State.UNCERTAIN;
    }

    private static boolean answers(InetSocketAddress agent) {
        try (var socket = new Socket()) {
            socket.connect(agent, PROBE_TIMEOUT_MILLIS);
            return true;
        } catch (ConnectException _) {
            return true; // The refusal shows that only the agent has stopped.
        } catch (IOException _) {
            return false;
        }
    }
}
