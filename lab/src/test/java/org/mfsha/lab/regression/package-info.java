/**
 * Regression tests for the pitfalls of a MooseFS takeover, one class per pitfall. Each test names the countermeasure
 * that it covers, and was seen to fail once with that countermeasure removed.
 *
 * <p>Countermeasures that matter only for a long-running standby are tested with
 * {@link org.mfsha.lab.regression.BackdatedMaster}, an mfsmaster that appears to have started minutes ago.
 */
package org.mfsha.lab.regression;
