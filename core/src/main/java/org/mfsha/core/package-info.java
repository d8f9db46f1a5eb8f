/**
 * The core: pure decision logic that determines which node is the leader, in which epoch, and from which log position.
 *
 * <p>The core performs no I/O, reads no clock, starts no threads and uses no random numbers. The runtime passes in an
 * {@link org.mfsha.core.protocol.Event} with the current time of its monotonic clock, and executes the returned
 * {@link org.mfsha.core.protocol.Action}s in order. The same code can therefore run in a seeded simulation, in an
 * exhaustive state search and in production. The entry point is {@link org.mfsha.core.election.ElectionStateMachine}.
 *
 * <ul>
 *   <li>{@link org.mfsha.core.history}: epochs, log positions and lineages, which determine whether one log is a prefix
 *       of another.
 *   <li>{@link org.mfsha.core.protocol}: the message, event and action types.
 *   <li>{@link org.mfsha.core.election}: the internal election. The package description explains the takeover protocol.
 *   <li>{@link org.mfsha.core.external}: promotion and demotion under an external failover manager such as keepalived.
 *   <li>{@link org.mfsha.core.replica}: management of a candidate's replica, and selection of the leader's synchronous
 *       standbys.
 * </ul>
 */
package org.mfsha.core;
