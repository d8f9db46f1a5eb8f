/**
 * An explicit-state model checker that explores all executions of a three-node cluster with the production
 * {@link org.mfsha.core.election.Coordinator}.
 *
 * <p>A {@code Scenario} defines which faults may occur and how often. {@code Search} visits every reachable state in
 * breadth-first order, so the first violation it finds has a shortest trace. {@code Transitions} and
 * {@code NetworkModel} enumerate the possible next steps, {@code HostModel} applies their effects, and
 * {@code SafetyChecker} checks the safety properties.
 *
 * <p><b>Termination.</b> A global state ({@code World}) contains no absolute time. All timestamps in a node's state are
 * relative to now, and very old ones are clamped ({@code org.mfsha.core.election.StateNormalizer}). A leader that
 * renews its lease forever therefore returns to the same state, and the result holds for executions of any length.
 * {@code StateNormalizerTest} compares normalized nodes with unmodified coordinators. The production code computes the
 * outcome of an event in a node state once; {@code TransitionCache} stores the result.
 *
 * <p><b>Time.</b> Time advances in units of a third of a lease. In each unit, the nodes whose timers are due take their
 * turns in every possible order. A clock may drift by one unit relative to the others. An agent may stall or crash, for
 * any length of time, between any two turns or just before a disk write.
 *
 * <p><b>Messages.</b> During a turn, each link either works or fails. Messages on a working link are handled in the
 * order of sending, together with all messages that they trigger, unless they are delayed. A delayed message arrives
 * before or after any later turn, any number of times, or never. A turn is therefore a single step, and only delayed
 * messages are reordered. {@code Scenario.inAnyOrder} removes this simplification: every message of a time unit arrives
 * before or after every other event of that unit, or is lost. Only replies arrive immediately, because a reply affects
 * only the requester.
 *
 * <p><b>Synchronous replication.</b> In a scenario with a budget for {@code Fault.SYNC_STANDBY}, node b has every entry
 * before it is acknowledged to clients. {@code ClientModel} tracks which entries were acknowledged and which of them
 * are guaranteed to survive.
 *
 * <p><b>Not modelled.</b> A search never reaches {@code Timing.graceNanos}, and without synchronous replication the
 * nodes ignore the in-sync set; lagging standbys are covered by {@code org.mfsha.core.simulation}. mfsmaster always
 * starts immediately and successfully. An agent that crashes loses no entries.
 */
package org.mfsha.core.search;
