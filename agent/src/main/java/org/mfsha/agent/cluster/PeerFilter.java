package org.mfsha.agent.cluster;

import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.mfsha.core.MemberSet;
import org.mfsha.core.NodeId;
import org.mfsha.core.protocol.Message;
import org.mfsha.node.config.Config;
import org.mfsha.node.config.Key;
import org.mfsha.node.config.Node;
import org.mfsha.node.storage.ElectionSettings;

/**
 * Filters election messages by the sender's settings hash, and selects the hash for outgoing messages. Thread-safe.
 *
 * <p>While the membership comes from the configuration file, the hash covers the members and the lease duration,
 * because there is no other way to detect a misconfigured membership. After an online membership change, the membership
 * is part of an epoch, and a node that missed the change learns it from the voters' replies. From then on the hash
 * covers only the lease duration. A node that has not yet learned of the change replies with the hash that the sender
 * used.
 */
public final class PeerFilter implements MessageDispatcher.SenderFilter {
    private final Members members;
    private final long fullHash;
    private final long leaseHash;
    private final Map<NodeId, Long> peerHashes = new ConcurrentHashMap<>();

    public PeerFilter(Config config, ElectionSettings electionSettings, Members members) {
        this.members = members;
        // Invert the hashes with external election, so that nodes with different election modes ignore each other.
        boolean external = config.cluster().isExternal();
        this.fullHash = external ? ~electionSettings.settingsHash() : electionSettings.settingsHash();
        this.leaseHash = external ? ~electionSettings.leaseHash() : electionSettings.leaseHash();
    }

    @Override
    public boolean contains(NodeId node) {
        return members.cluster().node(node.name()).isPresent();
    }

    @Override
    public boolean acceptsFrom(NodeId node, long settingsHash) {
        peerHashes.put(node, settingsHash);
        return settingsHash == localHash() || settingsHash == leaseHash;
    }

    /** Returns the settings hash for messages to a node. */
    public long settingsHashFor(NodeId node) {
        return Optional.ofNullable(peerHashes.get(node))
                .filter(settingsHash -> settingsHash == leaseHash)
                .orElseGet(this::localHash);
    }

    /**
     * Returns the settings hash for an election message. A message that carries a changed membership uses the
     * lease-only hash, so that all members accept it.
     */
    public long settingsHashFor(NodeId node, Message message) {
        boolean changesMembership =
                message instanceof Message.Accept accept && !accept.memberSet().equals(MemberSet.CONFIGURED);
        return changesMembership ? leaseHash : settingsHashFor(node);
    }

    private long localHash() {
        return members.wasChangedOnline() ? leaseHash : fullHash;
    }

    /**
     * Returns whether a node that is about to be added has the same election settings as this node, apart from its own
     * membership entry.
     */
    public boolean hasMatchingSettings(Node node) {
        Config config = members.config();
        var settingsWithNode = new ElectionSettings(
                Stream.concat(config.cluster().nodes().stream(), Stream.of(node))
                        .filter(member -> member.kind().votes())
                        .map(Node::name)
                        .toList(),
                config.value(Key.LEASE_MILLIS));
        return Optional.ofNullable(peerHashes.get(new NodeId(node.name())))
                .filter(settingsHash -> settingsHash == leaseHash || settingsHash == settingsWithNode.settingsHash())
                .isPresent();
    }
}
