package org.mfsha.core.election;

import java.util.Optional;
import org.mfsha.core.protocol.Action.Ballot;
import org.mfsha.core.protocol.InSync;
import org.mfsha.core.protocol.Report;

/**
 * Everything one node knows. Each field is an immutable value that owns its transitions, so a copy is a snapshot. Not
 * thread-safe.
 */
final class NodeState {
    Voter voter;

    Following following;

    Candidacy candidacy;

    /** This node's own data. */
    Report self = Report.EMPTY;

    /** Highest epoch ever heard of. */
    long highestSeen;

    /** Which nodes have what the leader has: what it said last, or says when this node leads. On stable storage soon. */
    InSync inSync;

    /** The same as this node found it when it started. */
    final InSync found;

    /** Whether this node was elected with everything that the clients of a lost leader were told of. */
    boolean vouched;

    /** The epochs that this node has promised since it last saw a leader with a lease; see {@link ElectionTimeout}. */
    int undecidedVotes;

    Optional<Bid> bid = Optional.empty();

    Optional<Leadership> leadership = Optional.empty();

    Optional<StepDownRules.Notice> stepDownNotice = Optional.empty();

    /** A node that starts, or starts again. */
    NodeState(Ballot ballot, InSync inSync, long now) {
        this.voter = Voter.started(ballot, now);
        this.following = Following.started(now);
        this.candidacy = Candidacy.started(now);
        this.inSync = inSync;
        this.found = inSync;
        this.highestSeen = Math.max(ballot.promised(), ballot.accepted().epoch());
    }

    private NodeState(NodeState other) {
        this.voter = other.voter;
        this.following = other.following;
        this.candidacy = other.candidacy;
        this.self = other.self;
        this.highestSeen = other.highestSeen;
        this.inSync = other.inSync;
        this.found = other.found;
        this.vouched = other.vouched;
        this.undecidedVotes = other.undecidedVotes;
        this.bid = other.bid;
        this.leadership = other.leadership;
        this.stepDownNotice = other.stepDownNotice;
    }

    /** Whether a leader said something after this node had started: to a node that is here, not to one that was. */
    boolean isOfThisLife(InSync word) {
        return following.epoch() == word.epoch() && word.isNewerThan(found);
    }

    NodeState copy() {
        return new NodeState(this);
    }
}
