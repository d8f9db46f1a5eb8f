/**
 * The operations that an operator can request, one class for each. To add an operation:
 *
 * <ol>
 *   <li>Declare the operation, with a record for its arguments, in {@link org.mfsha.node.control.Api}. Its result is
 *       a record too. A fact that a program needs is a component of it, and never only a part of a message.
 *   <li>Implement {@link org.mfsha.node.control.Operation} and register it in {@code AgentOperations}, or in
 *       {@code CandidateOperations} if it needs this node's metadata. If the operation can be requested on any node but
 *       must be executed on a specific one, implement {@link org.mfsha.agent.operations.RoutedOperation} and add it to
 *       the router. The target node must be a candidate, because a witness executes no forwarded operations.
 *   <li>Write the CLI command in {@code cli} and register it in {@code Cli.commands}. The manual page and shell
 *       completion are generated from it.
 *   <li>{@code ReferenceTest} regenerates {@code docs/reference/manual.md}. {@code GuideTest} requires an example in
 *       a page in {@code docs/guide}.
 * </ol>
 *
 * <p>{@link org.mfsha.agent.operations.OperationRouter} forwards operations between agents and returns their
 * progress messages. {@link org.mfsha.agent.cluster.CoreClient} submits commands to the core and waits for their
 * effect.
 *
 * <p><b>A dissolved cluster is a state of its own.</b> {@code mfsha leave --master} must keep the other nodes from
 * taking over, which is called dissolving the cluster. Maintenance mode would do that too, but {@code mfsha status}
 * advises the operator to end that mode. A dissolution can be undone only by the agent of the leaving node, or by that
 * of a later leader.
 *
 * <p><b>{@code mfsha leave --master} lets the serving mfsmaster save its metadata.</b> The plain mfsmaster can load
 * that file directly. Restoring the metadata from the replica would load it one more time while clients wait, so the
 * command does that only if there is no saved file.
 *
 * <p><b>{@code mfsha apply} evaluates the exports itself.</b> A trial mfsmaster could only be asked from each mount's
 * address, and with its directory and password. {@code ExportTableIT} compares the evaluation with the real mfsmaster.
 */
package org.mfsha.agent.operations;
