package org.mfsha.agent.cluster.status;

/**
 * A condition that does not prevent a node from voting or taking over, but would slow down a takeover or harm clients
 * afterwards.
 *
 * @param node the affected node, which may differ from the node that reports the condition
 * @param cause the kind of problem. Its scope is degradation, except in health reports, in which agents
 *     also use this record to pass on shared problems
 * @param message the symptom and the remedy; never contains a secret
 */
public record Degradation(String node, ProblemId cause, String message) {}
