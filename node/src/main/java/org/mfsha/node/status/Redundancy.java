package org.mfsha.node.status;

/**
 * The answer of {@link RiskRule} to the question "can this cluster lose a host now?".
 *
 * @param canLoseHost whether clients would still be served after the loss of any one host
 * @param reason a clause for the operator
 */
public record Redundancy(boolean canLoseHost, String reason) {}
