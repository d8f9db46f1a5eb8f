/**
 * Follows the registration of the chunks, and hides its effects from the clients; see "Incorrect replies during
 * registration" and "Pacing" in docs/internals/recovery.md.
 *
 * <p>{@code Registration} derives the progress from the master's counters. {@code UnregisteredChunks} delays or retries
 * the requests whose replies depend on it. {@code RegistrationPacer} lets the clients be served first.
 */
package org.mfsha.moosefs.recovery.registration;
