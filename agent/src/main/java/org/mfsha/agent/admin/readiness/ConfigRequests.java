package org.mfsha.agent.admin.readiness;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.mfsha.agent.cluster.Cluster;
import org.mfsha.agent.cluster.codec.PeerMessage.HealthReport;
import org.mfsha.agent.config.ClusterConfig;
import org.mfsha.agent.config.SettingsFile;
import org.mfsha.agent.config.SharedConfig;
import org.mfsha.agent.config.SharedSettings;
import org.mfsha.agent.master.ExportAccounts;
import org.mfsha.agent.workers.Failures;
import org.mfsha.agent.workers.Workers;
import org.mfsha.core.NodeId;

/** Sends and answers the requests with which nodes exchange their configuration. Each message is a list of lines. */
final class ConfigRequests {
    static final String FETCH = "fetch-config";
    static final Duration TIMEOUT = Duration.ofSeconds(15);

    private ConfigRequests() {}

    /**
     * The MooseFS configuration with its version, and the settings of mfsha that accompany it.
     *
     * @param accounts the sender's IDs for the accounts in the exports; release 0.5.0 sends none, and ignores them
     */
    record Update(SharedSettings settings, SharedConfig config, ExportAccounts accounts) {
        List<String> encode() {
            return Stream.of(List.of(settings.encode()), config.encode(), accounts.encode())
                    .flatMap(List::stream)
                    .toList();
        }

        static Update decode(List<String> lines) throws IOException {
            SharedConfig config = SharedConfig.decode(lines.stream().skip(1).toList());
            return new Update(SharedSettings.decode(lines.getFirst()), config, ExportAccounts.decode(lines));
        }
    }

    /** Fetches the latest configuration of the reachable nodes, if it is newer than the given version. */
    static Optional<Update> fetchNewer(Cluster cluster, long version) throws IOException {
        ClusterConfig nodes = cluster.members().cluster();
        Optional<String> source = cluster.health().current().entrySet().stream()
                .filter(report -> report.getValue().configVersion() > version)
                .filter(report -> nodes.node(report.getKey())
                        .filter(node -> node.kind().hasReplica())
                        .isPresent())
                .max(Map.Entry.comparingByValue(Comparator.comparingLong(HealthReport::configVersion)))
                .map(Map.Entry::getKey);
        return source.isEmpty() ? Optional.empty() : Optional.of(fetch(cluster, source.get()));
    }

    /** Fetches the configuration that is in effect on another candidate. */
    static Update fetch(Cluster cluster, String node) throws IOException {
        return Update.decode(send(cluster, node, FETCH, List.of()));
    }

    static List<String> send(Cluster cluster, String node, String request, List<String> lines) throws IOException {
        try (InputStream reply = cluster.network().request(new NodeId(node), request, bytes(lines))) {
            return lines(reply);
        }
    }

    static void respond(Callable<List<String>> work, OutputStream response) throws IOException {
        response.write(bytes(withKeepAlive(work, response)));
    }

    /**
     * Runs the work and sends a keep-alive every second. The requester times out after a few seconds of silence, and a
     * slow disk can take longer.
     */
    private static List<String> withKeepAlive(Callable<List<String>> work, OutputStream response) throws IOException {
        var task = new FutureTask<>(work);
        Workers.startVirtual("config-request", task::run);
        for (long seconds = 0; seconds < TIMEOUT.toSeconds(); seconds++) {
            try {
                return task.get(1, TimeUnit.SECONDS);
            } catch (TimeoutException _) {
                response.write('\n');
                response.flush();
            } catch (ExecutionException e) {
                throw new IOException(Failures.causeMessage(e), e);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new IOException("the agent is stopping", e);
            }
        }
        throw new IOException("the configuration request did not finish within " + TIMEOUT.toSeconds()
                + " s; check this node's disk");
    }

    private static byte[] bytes(List<String> lines) {
        return String.join("\n", lines).getBytes(StandardCharsets.UTF_8);
    }

    static List<String> lines(InputStream in) throws IOException {
        byte[] bytes = in.readNBytes(SettingsFile.MAX_MESSAGE_BYTES + 1);
        if (bytes.length > SettingsFile.MAX_MESSAGE_BYTES) {
            throw new IOException("the configuration exceeds " + SettingsFile.MAX_MESSAGE_BYTES + " bytes");
        }
        return new String(bytes, StandardCharsets.UTF_8)
                .lines()
                .filter(line -> !line.isEmpty())
                .toList();
    }
}
