package org.mfsha.agent.cluster.status;

/**
 * A condition that needs an operator's attention.
 *
 * @param id the kind of problem, which is stable across releases
 * @param message the symptom and the remedy; never contains a secret, because it is served over HTTP
 */
public record Problem(ProblemId id, String message) {}
