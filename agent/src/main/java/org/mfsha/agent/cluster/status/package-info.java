/**
 * The cluster status that the agent reports to operators and monitoring tools.
 * {@link org.mfsha.agent.cluster.status.Status} is the model, {@link org.mfsha.agent.cluster.status.RecordJson}
 * converts it to and from JSON.
 *
 * <p>To report a new value, add a record component here and populate it in {@code runtime.StatusCollector}. The
 * component must be an {@link java.util.Optional}, because during an upgrade a new command may query an old agent that
 * does not send it. Nodes send their own state to each other in a {@code NodeReport}. The documentation
 * contains sample output of {@code mfsha status}, which a test compares with the real output.
 *
 * <p>To report a new problem, add a row to {@link org.mfsha.agent.cluster.status.ProblemId} and describe it in
 * {@code docs/reference/problems.md}. Return the {@link org.mfsha.agent.cluster.status.Problem} from the component that
 * detects it, and add that component to the {@link org.mfsha.agent.cluster.status.ProblemRegistry}. A task of the
 * leader is registered automatically. The status, {@code mfsha doctor}, the health checks, the metrics and the alerts
 * then follow the row. If the problem causes others, add it to {@link org.mfsha.agent.cluster.status.ProblemOrder}.
 */
package org.mfsha.agent.cluster.status;
