/**
 * The recovery proxy, which relays client connections to a newly promoted mfsmaster after a takeover, until that
 * mfsmaster has learned the chunk locations and recovery is complete.
 *
 * <p>{@link org.mfsha.agent.recovery.Recovery} manages one recovery and its threads:
 * {@code RegistrationMonitor} polls mfsmaster for the progress of chunk registration,
 * and {@code ProxyLoop} relays all connections.
 * The decision logic is in {@link org.mfsha.moosefs.recovery}, the sockets come from
 * {@link org.mfsha.linux.net.LoanChannel}, and {@code docs/internals/recovery.md} describes the design.
 *
 * <p><b>A socket is lent after its registration, and not when it is accepted.</b> The proxy then never sees an
 * unauthenticated peer, and needs no admission control. A mount waits only one second for its registration, but ten for
 * any other reply, so a busy proxy cannot make it reconnect.
 *
 * <p><b>mfsmaster keeps its short queue of new connections.</b> A longer queue does not bring thousands of mounts back
 * sooner, even if the abandoned connections are removed from it.
 *
 * <p><b>The proxy's thread lasts as long as the leadership.</b> An absent mount can return until its session expires,
 * by default after a day. Watching for that expiry would need another poll of mfsmaster, and would save only an idle
 * thread and the brief loan of each new connection.
 */
package org.mfsha.agent.recovery;
