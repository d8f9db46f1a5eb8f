package org.mfsha.agent.operations;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.mfsha.agent.cluster.CoreClient;
import org.mfsha.agent.cluster.PeerBoard;
import org.mfsha.agent.config.ClusterConfig;
import org.mfsha.agent.config.Config;
import org.mfsha.agent.config.Node;
import org.mfsha.agent.control.VerbException;
import org.mfsha.agent.doctor.Finding;
import org.mfsha.agent.doctor.StrandedPeersCheck;
import org.mfsha.agent.replica.ExistingMaster;
import org.mfsha.core.NodeId;
import org.mfsha.core.election.Coordinator.View;

/**
 * An administrator allows that this node takes over from the mfsmaster that served here before mfsha did. The word holds
 * for one attempt: nobody's master is ended at a moment that he did not choose.
 */
public final class AdoptVerb {
    /** An election among nodes that are all there, and the adoption itself. */
    private static final Duration LIMIT = Duration.ofSeconds(15);

    private final Config config;
    private final ClusterConfig cluster;
    private final CoreClient core;
    private final PeerBoard peers;
    private final Optional<ExistingMaster> existingMaster;
    private final Supplier<String> whyNotHot;

    /**
     * @param existingMaster empty on a witness
     * @param whyNotHot why this node could not serve at once, in words; empty when it could
     */
    public AdoptVerb(
            Config config,
            CoreClient core,
            PeerBoard peers,
            Optional<ExistingMaster> existingMaster,
            Supplier<String> whyNotHot) {
        this.config = config;
        this.cluster = config.cluster();
        this.core = core;
        this.peers = peers;
        this.existingMaster = existingMaster;
        this.whyNotHot = whyNotHot;
    }

    /**
     * The verb of the control socket; returns when this node serves.
     *
     * @param force whether to adopt even if that disconnects clients or chunkservers
     */
    public String run(boolean force) throws VerbException {
        View before = core.view();
        if (CoreClient.serves(before)) {
            return "leads epoch " + before.leaderEpoch() + " already";
        }
        ExistingMaster old = existingMaster
                .filter(ExistingMaster::serves)
                .orElseThrow(
                        () -> new VerbException(
                                "no mfsmaster runs here that mfsha could take over from: run this on"
                                        + " the old master's host. When that master has ended, its files are adopted without a word"));
        requireEveryNode();
        requireReady(old);
        if (!force) {
            requireNoStrandedPeers();
        }
        try {
            Switchover.awaitGoodMoment();
            old.allow(true);
            core.reconsider();
            core.await(seen -> CoreClient.serves(seen) || !old.isAllowed(), LIMIT);
        } finally {
            old.allow(false);
        }
        if (CoreClient.serves(core.view())) {
            return "leads epoch " + core.view().leaderEpoch() + ": the old mfsmaster has ended";
        }
        throw new VerbException("not adopted" + (old.serves() ? ", the old mfsmaster serves on: " : ": ")
                + Optional.of(old.refusal())
                        .filter(why -> !why.isEmpty())
                        .orElse("the nodes did not elect this one in time; its log says why"));
    }

    /** Before the first epoch nobody may be left out who has data that the others do not know. */
    private void requireEveryNode() throws VerbException {
        List<String> missing = cluster.peers().stream()
                .map(Node::name)
                .filter(name -> peers.of(new NodeId(name))
                        .filter(PeerBoard.Heard::isReachable)
                        .isEmpty())
                .toList();
        if (!missing.isEmpty()) {
            throw new VerbException("the first start needs every node once; missing: " + String.join(", ", missing));
        }
    }

    /** Fails with a list of the clients and chunkservers that the adoption would disconnect, if there are any. */
    public void requireNoStrandedPeers() throws VerbException {
        try {
            List<Finding> findings = StrandedPeersCheck.of(
                            config.master().ports(),
                            config.address().orElseThrow().address())
                    .findings();
            if (!findings.isEmpty()) {
                throw new VerbException(
                        "not adopted: " + findings.getFirst().sentence() + ". `mfsha adopt --force` disconnects them");
            }
        } catch (IOException e) {
            throw new VerbException("not adopted: cannot list the old mfsmaster's connections: " + e.getMessage());
        }
    }

    private void requireReady(ExistingMaster old) throws VerbException {
        String why = whyNotHot.get();
        if (!why.isEmpty() && !old.obstacle().equals(Optional.of(why))) {
            throw new VerbException("not ready yet: " + why);
        }
    }
}
