/**
 * Follows the registration of the chunks, and hides its effects from the clients; see "Incorrect replies during
 * registration" and "Pacing" in docs/internals/recovery.md.
 *
 * <p>{@code Registration} derives the progress from the master's counters. {@code UnregisteredChunks} delays or retries
 * the requests whose replies depend on it. {@code RegistrationPacer} lets the clients be served first.
 *
 * <p><b>Pacing defers mfsmaster's replies, instead of leaving the chunkservers' packets unread.</b> If registration
 * packets were left unread, the chunkserver's answers behind them would be unread too, and clients wait for those. The
 * replies are released in turns instead of at a fixed rate, because a rate would need an estimate of the time that
 * mfsmaster needs for each packet.
 */
package org.mfsha.moosefs.recovery.registration;
