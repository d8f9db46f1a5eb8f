/**
 * End-to-end tests that run real agents and real MooseFS daemons, inject faults, and check both the cluster's reaction
 * and the output that an operator sees.
 *
 * <p>Each test class runs its own {@link org.mfsha.lab.failover.Cluster}. Before each test,
 * {@link org.mfsha.lab.failover.Cluster#restoreSteadyState} undoes any faults that an earlier test left behind, so that
 * one failure does not cause others. No test asserts on speed; timeouts only stop tests that would otherwise hang.
 */
package org.mfsha.lab.failover;
