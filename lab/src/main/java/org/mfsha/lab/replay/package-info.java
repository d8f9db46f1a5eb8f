/**
 * Implements the random-operation tester ({@code make replay}). It performs every kind of client operation against a
 * real mfsmaster, and checks that a standby replays all of them and has the same state after a takeover.
 */
package org.mfsha.lab.replay;
