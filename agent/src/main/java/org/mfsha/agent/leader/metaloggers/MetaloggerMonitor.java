package org.mfsha.agent.leader.metaloggers;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.InetSocketAddress;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.mfsha.agent.cluster.HealthTable;
import org.mfsha.agent.cluster.Members;
import org.mfsha.core.history.Position;
import org.mfsha.linux.BootClock;
import org.mfsha.linux.net.TcpConnections;
import org.mfsha.linux.net.TcpTickle;
import org.mfsha.node.config.Config;
import org.mfsha.node.config.Host;
import org.mfsha.node.config.Key;
import org.mfsha.node.config.Node;
import org.mfsha.node.status.KnownMetalogger;
import org.mfsha.node.status.MetaloggerStatus;
import org.mfsha.node.status.NodeReport;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemSource;

/**
 * Stores the known metaloggers on every candidate, and watches and tickles them on the leader. One thread calls
 * {@link #run}; any thread may call the other methods.
 */
public final class MetaloggerMonitor implements ProblemSource {
    private static final Logger LOG = System.getLogger(MetaloggerMonitor.class.getName());
    private static final long INTERVAL_MILLIS = 1_000;

    private final Members members;
    private final HealthTable health;
    private final InetSocketAddress master;
    private final Supplier<Optional<Position>> servedPosition;
    private final MetaloggerFile file;
    private final MetaloggerTable table = new MetaloggerTable();
    private Optional<MetaloggerWatch> watch = Optional.empty();
    private long watchedEpoch;
    private boolean isFailing;
    private List<KnownMetalogger> stored;
    private volatile List<KnownMetalogger> reported;
    private volatile Optional<List<MetaloggerStatus>> statuses = Optional.empty();
    private volatile List<Problem> problems = List.of();

    /**
     * Loads the stored metaloggers.
     *
     * @param master the metalogger port at the virtual IP
     * @param servedPosition returns the end of the log while this node's mfsmaster serves
     */
    public MetaloggerMonitor(
            Members members,
            HealthTable health,
            InetSocketAddress master,
            Supplier<Optional<Position>> servedPosition) {
        this.members = members;
        this.health = health;
        this.master = master;
        this.servedPosition = servedPosition;
        this.file = new MetaloggerFile(members.config().local().dataPath());
        this.stored = file.load();
        this.reported = stored;
        stored.forEach(table::merge);
    }

    /** Runs a round each second, until {@code stop} is counted down. */
    public void run(CountDownLatch stop) throws InterruptedException {
        while (!stop.await(INTERVAL_MILLIS, TimeUnit.MILLISECONDS)) {
            try {
                runRound();
                isFailing = false;
            } catch (IOException e) {
                Level level = isFailing ? Level.DEBUG : Level.WARNING;
                LOG.log(level, "could not record the connections of the metaloggers: {0}", e.getMessage());
                isFailing = true;
            }
        }
    }

    private void runRound() throws IOException {
        Config config = members.config();
        Instant wallTime = Instant.now().truncatedTo(ChronoUnit.SECONDS);
        for (Node peer : config.cluster().peers()) {
            health.reports()
                    .latest(peer.name())
                    .flatMap(NodeReport::metaloggers)
                    .ifPresent(hosts -> hosts.forEach(table::merge));
        }
        long now = BootClock.nanos();
        observe(now, wallTime);
        table.forgetRetired(config.metadataReaders(), config.value(Key.METALOGGERS), wallTime);
        statuses = watch.map(current -> current.statuses(now));
        problems = watch.map(current -> current.problems(now)).orElse(List.of());
        watch.ifPresent(current -> current.takeTickles(now).forEach(this::tickle));
        // The peers fetch each changed report, so only the leader reports every new position.
        if (watch.isPresent() || table.supersedes(reported)) {
            reported = table.all();
        }
        if (table.supersedes(stored)) {
            file.save(table.all());
            stored = table.all();
        }
    }

    private void observe(long now, Instant wallTime) throws IOException {
        Optional<Position> position = servedPosition.get();
        if (position.isEmpty()) {
            watch = Optional.empty();
            return;
        }
        if (watch.isEmpty() || position.get().epoch() != watchedEpoch) {
            watch = Optional.of(new MetaloggerWatch(table, now));
            watchedEpoch = position.get().epoch();
        }
        watch.orElseThrow().observe(TcpConnections.deliveries(master), position.get(), now, wallTime);
    }

    private void tickle(InetSocketAddress peer) {
        try {
            if (Host.local().hasAddress(master.getAddress())) { // A switch may learn the location of a source address.
                TcpTickle.send(master, peer);
            }
        } catch (IOException e) {
            LOG.log(Level.DEBUG, () -> "could not send a tickle ACK to " + peer + ": " + e.getMessage());
        }
    }

    /** Returns the entries for this node's report to the other nodes. */
    public List<KnownMetalogger> known() {
        return reported;
    }

    /** Returns the state of each metalogger; empty unless this node has been serving for a second. */
    public Optional<List<MetaloggerStatus>> statuses() {
        return statuses;
    }

    @Override
    public List<Problem> problems() {
        return problems;
    }
}
