/**
 * The control socket, through which CLI commands reach the local agent. It is a Unix domain socket that only root and
 * the agent's own user may use.
 *
 * <p>Each connection carries one request line, such as {@code {"operation":"status"}}, with the operation's arguments
 * as further members. The reply is one line: {@code {"ok":true,"result":...}} or {@code {"ok":false,"error":"..."}}. A
 * result is any JSON value made of objects, arrays, strings, numbers and booleans; the result of {@code status} is a
 * {@link org.mfsha.agent.cluster.status.Status}. A second client, {@code guard/hook-client}, is written in C and
 * requires the members of a reply in this order, without whitespace.
 */
package org.mfsha.agent.cluster.rpc;
