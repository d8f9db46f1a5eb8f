package org.mfsha.lab.experiment;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.mfsha.lab.Lab;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.load.Anomaly;
import org.mfsha.lab.load.Completion;
import org.mfsha.lab.load.Workload;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Mounts;

/**
 * Runs a service that appends to twelve logs, loses its mount at a fault, and then continues on a new mount beside an
 * unrelated job. Not thread-safe.
 */
final class MovingService {
    /** The name of the service's jobs, after their kind. */
    static final String NAME = "service";

    private static final Duration TIMEOUT = Duration.ofMillis(OutageBounds.HUNG_OPERATION_MILLIS);
    private static final int LINES_BEFORE_FAULT = 10;

    /** The unrelated job needs at least three seconds for these. */
    private static final int UNRELATED_OPERATIONS = 60;

    /** The ways in which the service loses its first mount. */
    enum Departure {
        /** The mount is on the leader's host, which the fault powers off. */
        WITH_LEADER,
        /** The service closes its logs, and the client unmounts just before the fault. */
        UNMOUNTED,
        /** The client's mfsmount is killed just before the fault, while the service is writing. */
        KILLED
    }

    private final Lab lab;
    private final String name;
    private final Departure departure;
    private final Lab.TemporaryMount firstMount;
    private final Workload first;

    /**
     * Starts the service, and returns when the fault is due.
     *
     * @param number differs from that of every earlier service
     */
    MovingService(Topology topology, Departure departure, int number)
            throws IOException, InterruptedException, TimeoutException {
        this.lab = topology.lab();
        this.name = NAME + "." + number;
        this.departure = departure;
        String host = departure == Departure.WITH_LEADER ? topology.leader() : "client1";
        firstMount = lab.mountTemporarily(host);
        first = Workload.service(lab, firstMount.path(), name);
        first.awaitAppends(LINES_BEFORE_FAULT, TIMEOUT);
        // mfsmount replaces its arguments with the text "mfsmount (mounted on: PATH)".
        ProcessSelector mfsmount = (_, process) ->
                String.join(" ", process.arguments()).contains(firstMount.path().toString());
        Lab.requireMatch(lab.processes(host, mfsmount).size(), mfsmount, host);
        if (departure == Departure.KILLED) {
            lab.kill(host, mfsmount);
        }
        if (departure != Departure.WITH_LEADER) {
            stopFirst();
            Await.until(
                    "the exit of the service's mfsmount",
                    TIMEOUT,
                    () -> lab.processes(host, mfsmount).isEmpty());
        }
    }

    private void stopFirst() throws IOException, InterruptedException {
        first.close();
        if (departure == Departure.UNMOUNTED) {
            firstMount.close();
        } else {
            Mounts.abort(firstMount.path());
        }
    }

    /**
     * Continues the service on a new mount, stops it, and checks the lines from both mounts. This takes up to two
     * minutes if the first mount has left chunks locked.
     */
    List<Anomaly> moveAndVerify(Consumer<Completion> observer)
            throws IOException, InterruptedException, TimeoutException {
        if (departure == Departure.WITH_LEADER) {
            stopFirst();
        }
        try (Lab.TemporaryMount mount = lab.mountTemporarily("client2");
                Workload second = first.movedTo(mount.path(), name, observer)) {
            second.awaitProgress(System.nanoTime(), UNRELATED_OPERATIONS, TIMEOUT);
            return second.verify(TIMEOUT);
        }
    }
}
