/**
 * Holds the state that all protections share: the connections with their unanswered requests, the sessions' schedule of
 * reconnecting and resending, and the phase of the recovery. A protection keeps all its other state in its own package.
 */
package org.mfsha.moosefs.recovery.clients;
