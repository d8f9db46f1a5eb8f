package org.mfsha.agent.operations.settings;

import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.Map;
import java.util.Optional;
import org.mfsha.agent.cluster.HealthTable;
import org.mfsha.agent.cluster.Members;
import org.mfsha.agent.network.messages.PeerMessage.HealthReport;
import org.mfsha.agent.network.requests.Requester;
import org.mfsha.agent.network.requests.Requests;
import org.mfsha.core.NodeId;
import org.mfsha.node.config.ClusterConfig;
import org.mfsha.node.config.SharedConfig;
import org.mfsha.node.config.SharedSettings;
import org.mfsha.node.installation.ExportAccounts;

/** Fetches the configuration of other nodes. */
final class ConfigRequests {
    /** Limits the work for a request about the configuration. A slow disk can take many seconds. */
    static final Duration TIMEOUT = Duration.ofSeconds(15);

    private final Members members;
    private final HealthTable health;
    private final Requester requester;

    ConfigRequests(Members members, HealthTable health, Requester requester) {
        this.members = members;
        this.health = health;
        this.requester = requester;
    }

    /**
     * The MooseFS configuration with its version, and the settings of mfsha that accompany it.
     *
     * @param accounts the sender's IDs for the accounts in the exports
     */
    record Update(SharedSettings settings, SharedConfig config, ExportAccounts accounts) {
        Requests.Configuration toMessage() {
            return new Requests.Configuration(new Requests.Settings(settings.toMap()), config, accounts.encode());
        }

        static Update of(Requests.Configuration message) throws IOException {
            return new Update(
                    SharedSettings.received(message.settings().values()),
                    message.files(),
                    ExportAccounts.decode(message.accounts()));
        }
    }

    /** Fetches the latest configuration of the reachable nodes, if it is newer than the given version. */
    Optional<Update> fetchNewer(long version) throws IOException {
        ClusterConfig nodes = members.cluster();
        Optional<String> source = health.current().entrySet().stream()
                .filter(report -> report.getValue().configVersion() > version)
                .filter(report -> nodes.node(report.getKey())
                        .filter(node -> node.kind().hasReplica())
                        .isPresent())
                .max(Map.Entry.comparingByValue(Comparator.comparingLong(HealthReport::configVersion)))
                .map(Map.Entry::getKey);
        return source.isEmpty() ? Optional.empty() : Optional.of(fetch(source.get()));
    }

    /** Fetches the configuration that is in effect on another candidate. */
    Update fetch(String node) throws IOException {
        return Update.of(requester.call(new NodeId(node), Requests.FETCH_CONFIG, Requests.EMPTY));
    }
}
