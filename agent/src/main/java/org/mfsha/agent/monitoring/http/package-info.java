/**
 * The agent's read-only HTTP interface, which reports the leader, the standbys that can take over, and current
 * problems. It provides a status page for operators, JSON for programs, health checks for load balancers, and
 * Prometheus metrics. It also serves the manual to which the page links.
 *
 * <p>Every response is computed from one {@link org.mfsha.agent.monitoring.http.Snapshot} by classes without side
 * effects: {@link org.mfsha.agent.monitoring.http.Health}, {@link org.mfsha.agent.monitoring.http.Metrics} and
 * {@link org.mfsha.agent.monitoring.http.Overview}. {@link org.mfsha.agent.monitoring.http.Routes} maps requests to
 * responses, and {@link org.mfsha.agent.monitoring.http.WebServer} handles the connections with Netty.
 *
 * <p>To add a metric, define it in {@link org.mfsha.agent.monitoring.http.AgentMetrics},
 * {@link org.mfsha.agent.monitoring.http.FileSystemMetrics},
 * {@link org.mfsha.agent.monitoring.http.ClusterMetrics}, {@link org.mfsha.agent.monitoring.http.TakeoverMetrics} or
 * {@link org.mfsha.agent.monitoring.http.RecoveryMetrics}. If it needs a value that {@code Snapshot} does not have, add
 * a component and populate it in {@code monitoring.MetricsCollector}.
 *
 * <p>HTTP clients must not be able to harm the agent. Regardless of the request rate, a snapshot is collected at most a
 * few times per second ({@link org.mfsha.agent.monitoring.http.SnapshotCache}). The number of connections, the
 * memory of unread responses, and the size and duration of requests are bounded, and no other thread of the agent
 * waits for this package. If the port cannot be bound, the server reports a problem and retries.
 *
 * <p>There is no authentication: every client may read. Browsers may read responses only from the cluster's own pages
 * ({@link org.mfsha.agent.monitoring.http.AllowedOrigins}, CORS). The descriptions of lost changes are omitted, because
 * they contain file names. No request modifies any state.
 */
package org.mfsha.agent.monitoring.http;
