/**
 * The RPC protocol through which operations are requested, and the control socket, which carries it from the CLI to the
 * local agent. Only root and the agent's own user may use this Unix domain socket. Agents use the same protocol, in an
 * encrypted stream, to forward an operation to another node.
 *
 * <p>{@link org.mfsha.node.control.Api} lists the operations with their request and result types. Each connection
 * carries one request and its reply, as lines of JSON ({@link org.mfsha.node.control.Wire}):
 *
 * <pre>
 * request    {"operation":"switchover","progress":true,"force":false,"dryRun":false}
 * progress   {"progress":"..."}
 * reply      {"ok":true,"result":...} or {"ok":false,"error":"..."}
 * </pre>
 *
 * <p>An {@code Outcome} is sent as its message in {@code result} or {@code error}, followed by the object {@code facts}
 * if it has any.
 *
 * <p>The arguments of a request are the components of its record. Progress lines are sent only if the request has
 * {@code "progress":true}. A forwarded request also has the member {@code origin}.
 *
 * <p>There are two other clients: the lab's {@code AgentClient}, and {@code native/hook-client}, which is written in C
 * and requires the members of a reply in the order above, without whitespace.
 */
package org.mfsha.node.control;
