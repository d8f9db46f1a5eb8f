/**
 * The cluster status that the agent reports to operators and monitoring tools.
 * {@link org.mfsha.agent.status.Status} is the model, {@link org.mfsha.agent.status.RecordJson}
 * converts it to and from JSON.
 *
 * <p>To report a new value, add a record component here and populate it in {@code runtime.StatusCollector}. The
 * component must be an {@link java.util.Optional}, because during an upgrade a new command may query an old agent that
 * does not send it. Nodes send their own state to each other in a {@code NodeReport}. The documentation
 * contains sample output of {@code mfsha status}, which a test compares with the real output.
 *
 * <p>{@link org.mfsha.agent.status.ProblemId} is the table of all problems, and each agent lists its own in the
 * {@link org.mfsha.agent.status.ProblemRegistry}. {@code ARCHITECTURE.md} describes how to add one.
 */
package org.mfsha.agent.status;
