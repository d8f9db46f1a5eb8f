/**
 * What the agent tells over HTTP to everybody who asks: who leads, who could take over, and what is wrong. For people it is
 * a page, for programs JSON, for load balancers health checks, for Prometheus metrics.
 *
 * <p>All of it follows from one {@link org.mfsha.agent.http.Snapshot}, by pure classes: {@link org.mfsha.agent.http.Health},
 * {@link org.mfsha.agent.http.Metrics}, {@link org.mfsha.agent.http.Overview}. {@link org.mfsha.agent.http.Routes} knows which
 * question gets which answer, and {@link org.mfsha.agent.http.WebServer} carries them.
 *
 * <p>To add a metric, write it in {@link org.mfsha.agent.http.AgentMetrics}, {@link org.mfsha.agent.http.ClusterMetrics}, {@link
 * org.mfsha.agent.http.TakeoverMetrics} or {@link org.mfsha.agent.http.RecoveryMetrics}.
 * A fact that {@code Snapshot} lacks is filled in in {@code daemon.Figures}.
 *
 * <p>Whoever asks must not be able to harm the agent. However many ask, a snapshot is taken a few times a second at most
 * ({@link org.mfsha.agent.http.Latest}); connections, and size and time of requests, are bounded; no thread of the agent
 * waits for anything here. A port that cannot be had is told as a problem and tried again.
 *
 * <p>Every client may read. A browser may read only for pages of the cluster ({@link org.mfsha.agent.http.AllowedOrigins}, CORS).
 * File names are left out of the lists of lost changes. Nothing can be changed over HTTP.
 */
package org.mfsha.agent.http;
