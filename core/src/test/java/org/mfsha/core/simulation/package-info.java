/**
 * Deterministic simulation of whole clusters on virtual time. One seed determines the settings, the faults and the
 * timing of a run.
 *
 * <p>All decisions are made by the production {@link org.mfsha.core.election.Coordinator}. Everything else is a model:
 * the network ({@code Network}); a host with its stable storage, clock and agent process ({@code SimNode}); mfsmaster
 * and its guard ({@code SimMasterService}); the entries acknowledged to clients ({@code Ledger}); and the faults
 * ({@code SimFaultInjector}). Each {@code Invariant} checks one guarantee of the design.
 *
 * <p>An {@code ElectionModel} defines how the leader is elected. In external election, the decisions are made by
 * {@link org.mfsha.core.external.ExternalCoordinator}, while {@code SimFailoverManager} and
 * {@code FailoverManagerHooks} model keepalived and ucarp and their hooks.
 *
 * <p>A {@code ProtocolMutation} alters the inputs and outputs of a coordinator to remove a safeguard. Tests use this to
 * show that the invariants detect broken variants of the protocol.
 */
package org.mfsha.core.simulation;
