/**
 * The recovery proxy, which relays client connections to a newly promoted mfsmaster after a takeover, until that
 * mfsmaster has learned the chunk locations and recovery is complete.
 *
 * <p>{@link org.mfsha.agent.serving.proxy.Recovery} manages one recovery and its threads:
 * {@code RegistrationMonitor} polls mfsmaster for the progress of chunk registration,
 * and {@code ProxyLoop} relays all connections.
 * The decision logic is in {@link org.mfsha.moosefs.recovery}, the sockets come from
 * {@link org.mfsha.linux.net.LoanChannel}, and {@code docs/internals/recovery.md} describes the design.
 */
package org.mfsha.agent.serving.proxy;
