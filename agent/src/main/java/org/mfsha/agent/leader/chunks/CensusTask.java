package org.mfsha.agent.leader.chunks;

import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.Inet4Address;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.UnaryOperator;
import org.mfsha.agent.leader.tasks.LeaderTask;
import org.mfsha.agent.master.AgentConnection;
import org.mfsha.agent.vip.MasterEndpoint;
import org.mfsha.linux.BootClock;
import org.mfsha.linux.net.Interposer;
import org.mfsha.moosefs.config.ExportTable;
import org.mfsha.moosefs.placement.ChunkCensus;
import org.mfsha.moosefs.wire.ChunkLocationClient;
import org.mfsha.moosefs.wire.MasterProbe;
import org.mfsha.moosefs.wire.MooseVersion;
import org.mfsha.node.config.SettingsFile;
import org.mfsha.node.installation.ConfigStore;
import org.mfsha.node.workers.Failures;

/**
 * Runs each {@link ChunkCensus} that {@link ChunkHealth} needs. It has a session of mfsmaster only meanwhile, under any
 * export of the root directory. Not thread-safe.
 */
final class CensusTask implements LeaderTask {
    private static final Logger LOG = System.getLogger(CensusTask.class.getName());
    private static final Duration IDLE_INTERVAL = Duration.ofMillis(500);
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    /** Each step is followed by a pause of this many times its duration, which leaves mfsmaster to its clients. */
    private static final int PAUSE_FACTOR = 9;

    private static final long MAX_PAUSE_NANOS = Duration.ofMillis(100).toNanos();

    private record Running(long number, ChunkCensus census, ChunkLocationClient client) {}

    private final ChunkHealth health;
    private final MasterEndpoint endpoint;
    private final Interposer interposer;
    private final ConfigStore configs;
    private final UnaryOperator<String> hostName;
    private Optional<Running> running = Optional.empty();

    CensusTask(
            ChunkHealth health,
            MasterEndpoint endpoint,
            Interposer interposer,
            ConfigStore configs,
            UnaryOperator<String> hostName) {
        this.health = health;
        this.endpoint = endpoint;
        this.interposer = interposer;
        this.configs = configs;
        this.hostName = hostName;
    }

    @Override
    public Duration begin() {
        return IDLE_INTERVAL;
    }

    @Override
    public Optional<Duration> runRound() {
        long startedAt = BootClock.nanos();
        OptionalLong due = health.dueCensus(startedAt);
        if (due.isEmpty()
                || running.filter(old -> old.number() != due.getAsLong()).isPresent()) {
            release();
            return Optional.of(IDLE_INTERVAL);
        }
        try {
            if (running.isEmpty()) {
                running = Optional.of(new Running(due.getAsLong(), new ChunkCensus(hostName), open()));
            }
            Optional<ChunkCensus.Result> result =
                    running.get().census().step(running.get().client());
            if (result.isPresent()) {
                health.onCensus(due.getAsLong(), result.get(), BootClock.nanos());
                release();
            }
        } catch (IOException e) {
            health.onCensusFailed(due.getAsLong(), Failures.message(e), BootClock.nanos());
            release();
        }
        return Optional.of(Duration.ofNanos(Math.min((BootClock.nanos() - startedAt) * PAUSE_FACTOR, MAX_PAUSE_NANOS)));
    }

    private ChunkLocationClient open() throws IOException {
        MooseVersion version;
        try (MasterProbe master = endpoint.probeMaster(TIMEOUT)) {
            version = master.version();
        }
        ExportTable.Request request = ExportTable.parse(configs.current().text(SettingsFile.EXPORTS))
                .requestForRoot(version.toWire())
                .orElseThrow(() -> new IOException("mfsexports.cfg exports the root directory to no address;"
                        + " a line `0.0.0.1 / ro` would admit only the leader's agent"));
        var connection = new AgentConnection(interposer.connectAs((Inet4Address) request.address()), TIMEOUT);
        return ChunkLocationClient.open(connection, version, request.password(), TIMEOUT);
    }

    @Override
    public void release() {
        Optional<Running> ended = running;
        running = Optional.empty();
        try {
            if (ended.isPresent()) {
                ended.get().client().close();
            }
        } catch (IOException e) {
            // The session has no open files, and expires by itself.
            LOG.log(Level.DEBUG, "could not close the session that locates chunks: {0}", e.getMessage());
        }
    }
}
