package org.mfsha.node.status;

import java.util.Optional;

/**
 * The state of a requested verification, which the client polls until it has an outcome.
 *
 * @param node the node whose replica is being verified
 * @param run the ID of the run, which the client passes in subsequent polls
 * @param progress the progress as text, if available
 * @param outcome the result; empty while the verification is running
 */
public record VerificationRun(String node, long run, Optional<String> progress, Optional<Verification> outcome) {}
