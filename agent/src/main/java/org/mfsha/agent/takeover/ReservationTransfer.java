package org.mfsha.agent.takeover;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.Inet4Address;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.mfsha.agent.leader.ActiveMaster;
import org.mfsha.agent.master.AgentConnection;
import org.mfsha.agent.network.requests.Requester;
import org.mfsha.agent.network.requests.Requests;
import org.mfsha.agent.vip.MasterFirewall;
import org.mfsha.core.NodeId;
import org.mfsha.core.history.EpochRecord;
import org.mfsha.linux.net.Interposer;
import org.mfsha.moosefs.wire.AppendReservations;
import org.mfsha.moosefs.wire.PacketChannel;
import org.mfsha.moosefs.wire.ReservationClient;
import org.mfsha.node.workers.Workers;

/**
 * Carries the append reservations over from an mfsmaster that stops on purpose to its successor. A failure never fails
 * the takeover: the recovery proxy then delays the appends, as it does after a crash. Thread-safe.
 */
public final class ReservationTransfer {
    private static final Logger LOG = System.getLogger(ReservationTransfer.class.getName());

    /** Limits each of reading, fetching and restoring, because all clients wait meanwhile. */
    private static final Duration TIMEOUT = Duration.ofSeconds(1);

    private final MasterFirewall firewall;
    private final Requester network;
    private volatile Offer offer = new Offer(0, AppendReservations.UNKNOWN);

    private record Offer(long epoch, AppendReservations reservations) {}

    public ReservationTransfer(MasterFirewall firewall, Requester network) {
        this.firewall = firewall;
        this.network = network;
    }

    private ReservationClient clientOf(Interposer interposer) {
        var access = new ReservationClient.Access() {
            @Override
            public PacketChannel.Connection connectAs(Inet4Address source, Duration timeout) throws IOException {
                return new AgentConnection(interposer.connectAs(source), timeout);
            }

            @Override
            public void muteClients() throws IOException {
                firewall.muteClients();
            }
        };
        return new ReservationClient(access, TIMEOUT);
    }

    /** Reads the reservations of the leader's mfsmaster after its final drain, and keeps them for the successor. */
    public void offer(ActiveMaster master) {
        ReservationClient client = clientOf(master.master().interposer());
        AppendReservations found = client.read();
        Set<Long> unsettled = master.sessionsWithUnknownReservations();
        offer = new Offer(master.lineage().epoch(), found.incompleteFor(unsettled));
    }

    /**
     * Returns the reservations that this node has offered at the end of an epoch, for {@link Requests#RESERVATIONS}.
     */
    public AppendReservations offered(long epoch) {
        Offer current = offer;
        return current.epoch == epoch ? current.reservations : AppendReservations.UNKNOWN;
    }

    /** Starts to fetch the previous master's reservations, which a switchover or a planned stop provides. */
    public Future<AppendReservations> fetch(TakeoverRequest request) {
        if (request.plannedStop().isPresent()) {
            return CompletableFuture.completedFuture(request.plannedStop().get().reservations());
        }
        Optional<EpochRecord> previous = request.lineage().beforeLatestLog().last();
        if (previous.isEmpty() || request.reason() != EpochRecord.Reason.SWITCHOVER) {
            return CompletableFuture.completedFuture(AppendReservations.UNKNOWN);
        }
        long epoch = previous.get().epoch();
        NodeId leader = previous.get().leader();
        if (leader.equals(request.lineage().last().orElseThrow().leader())) {
            return CompletableFuture.completedFuture(offered(epoch));
        }
        var task = new FutureTask<>(() -> network.call(leader, Requests.RESERVATIONS, new Requests.Epoch(epoch)));
        Workers.startWhenPossible("fetch-reservations", task::run);
        return task;
    }

    /**
     * Restores reservations in the local mfsmaster, while the recovery proxy still holds all clients.
     *
     * @return the reservations. After a failure, they are complete for no session, but any of them may have been made
     */
    public AppendReservations restore(Future<AppendReservations> fetched, Interposer interposer) {
        AppendReservations reservations = AppendReservations.UNKNOWN;
        try {
            reservations = fetched.get(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
            if (!reservations.files().isEmpty()) {
                clientOf(interposer).restore(reservations);
                LOG.log(
                        Level.INFO,
                        "restored the append reservations of {0} files",
                        reservations.files().size());
            }
            return reservations;
        } catch (IOException | ExecutionException | TimeoutException e) {
            LOG.log(
                    Level.WARNING,
                    "could not carry the append reservations over, so appends "
                            + "wait for the mounts as after a crash: {0}",
                    e.toString());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        return reservations.incompleteFor(reservations.sessions());
    }
}
