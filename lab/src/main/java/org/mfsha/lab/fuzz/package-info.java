/**
 * The random-operation tester ({@code make fuzz}): does everything that clients can do to a real mfsmaster, and checks that a standby
 * replays all of it and has the same state after a takeover.
 */
package org.mfsha.lab.fuzz;
