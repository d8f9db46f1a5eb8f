/**
 * The internal election: leader election, leases and takeover.
 *
 * <p><b>Roles.</b> {@code Coordinator} passes each event to the roles of the node. A node has several roles at a time:
 * it is always a voter, and a leader campaigns for an epoch bump.
 *
 * <ul>
 *   <li>{@code Voter} replies to vote, accept and lease requests. Its state is a {@code VotingState}.
 *   <li>{@code Follower} tracks the leader and detects its failure. Its state is a {@code FollowerState}.
 *   <li>{@code Campaign} tries to make this node the leader, with {@code CatchUpStage} and {@code ForcedFailover}. Its
 *       state is a {@code CampaignState} and a {@code CampaignBackoff}.
 *   <li>{@code Leader} renews the lease and handles failures of mfsmaster, with {@code Switchover},
 *       {@code MembershipChange} and {@code InSyncTracker}. Its state is a {@code LeaderState}.
 *   <li>{@code PauseControl} starts and ends a pause. Its state is a {@code PauseState}.
 * </ul>
 *
 * <p>The states are immutable values that define their own transitions and reject invalid ones. The roles decide when a
 * transition happens. {@code NodeState} holds all these values.
 *
 * <p><b>Consensus.</b> Every node is a voter and persists two values: the highest epoch that it has promised and the
 * latest epoch that it has accepted. The nodes agree on the leader of each epoch as in Paxos: first a quorum promises,
 * then a quorum accepts.
 *
 * <p><b>Lease</b> ({@code Leader}). The leader periodically requests a renewal of its lease ({@code Renew}). A voter
 * grants it only for the epoch that it promised last. With grants from a quorum, the leader may serve for the lease
 * duration, counted from the time it <em>sent</em> the oldest of those requests. When the lease expires, the leader
 * suspends: mfsmaster is stopped but not killed, and the virtual IP is removed. If a quorum grants the same epoch
 * again, no other node can have served in the meantime, and the leader resumes.
 *
 * <p><b>Takeover</b> ({@code Campaign}). The steps are:
 *
 * <ol>
 *   <li><em>Pre-vote</em>: a hot standby that has lost contact with the leader asks the voters whether they would
 *       promise the next epoch. The voters reply without changing their state. A node that alone has lost contact with
 *       the leader, or whose log makes it ineligible, stops here and cannot disrupt the cluster.
 *   <li><em>Vote</em>: if a quorum would promise, the node persists its own promise and requests the real votes. A
 *       voter that promises no longer grants leases for older epochs. It reports the age of its latest grant, the
 *       latest epoch that it has accepted, and its log position.
 *   <li><em>Catch-up</em> ({@code CatchUpStage}): the node waits until every lease that those grants may have supported
 *       has expired, unless the leader has resigned. Meanwhile it fetches missing changelog entries from any node that
 *       has them ({@code LogComparison}).
 *   <li><em>Accept</em>: a quorum accepts the epoch, its leader and its first version. An acceptance is also a lease
 *       grant.
 *   <li><em>Serve</em> ({@code Leader}): the runtime adds the virtual IP, opens the gate, waits for mfsmaster to
 *       listen, and announces the virtual IP.
 * </ol>
 *
 * <p><b>Why two nodes never serve at the same time.</b> Every quorum of promises for an epoch shares a voter with every
 * quorum of grants for an older epoch. After its promise, that voter grants nothing to the older epoch, and it has
 * reported the age of its last grant. The campaigning node waits until a lease based on that grant has expired, plus a
 * margin for clock drift.
 *
 * <p><b>Resignation</b> ({@code Leader}, {@code Switchover}). A leader that has lost its mfsmaster or is switching over
 * first stops serving and then announces its final log position. The other nodes then do not wait for its lease to
 * expire.
 *
 * <p><b>In-sync set</b> ({@code InSyncTracker}, {@code TakeoverProof}). With each lease request, the leader lists the
 * nodes that have every entry acknowledged to clients. All voters, including witnesses, persist the list. A node may
 * replace the leader only with the log of a member that has lost no entries. It also fetches the entries that a former
 * leader has announced in its resignation, but gives up after three failed requests or, if that node responds, after
 * {@code Timing.graceNanos}. Entries that a reachable node reports <em>now</em> are never abandoned.
 *
 * <p><b>Pause</b> ({@code PauseControl}, {@code Voter}). The operator can disable automatic failover for a limited
 * time. The leader asks the voters to refuse to vote for that time. Once a quorum has persisted the request, the leader
 * may serve without renewals for slightly less than that time, counted from when it sent the request. The leader and
 * its guard drop this extended lease before any voter is released.
 *
 * <p><b>Membership</b> ({@code MembershipChange}). Each epoch has a membership, which is accepted together with it. The
 * leader changes the membership with an epoch bump. A campaign counts votes by the membership of the latest epoch that
 * any promise reports.
 *
 * <p><b>Unmanaged mfsmaster</b> ({@code UnmanagedMasterVeto}). While an mfsmaster that mfsha did not start is serving
 * on a host, that node denies all votes, and so prevents the first election of any other node.
 *
 * <p><b>Epoch bump.</b> A voter that has promised an epoch to a failed campaign can no longer grant leases to the
 * current leader. The leader then campaigns for a higher epoch itself and continues the same log.
 */
package org.mfsha.core.election;
