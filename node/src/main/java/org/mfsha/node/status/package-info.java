/**
 * The cluster status that the agent reports to operators and monitoring tools.
 * {@link org.mfsha.node.status.Status} is the model, {@link org.mfsha.node.status.RecordJson}
 * converts it to and from JSON.
 *
 * <p>To report a new value, add a record component here and populate it in {@code monitoring.StatusCollector}. The
 * component must be an {@link java.util.Optional}, because during an upgrade a new command may query an old agent that
 * does not send it. Nodes send their own state to each other in a {@code NodeReport}. The documentation
 * contains sample output of {@code mfsha status}, which a test compares with the real output.
 *
 * <p>{@link org.mfsha.node.status.ProblemId} is the table of all problems, and each agent lists its own in the
 * {@link org.mfsha.node.status.ProblemRegistry}. {@code ARCHITECTURE.md} describes how to add one.
 *
 * <p><b>Refused mounts are observed, and not derived from the exports.</b> mfsmaster lists a refused mount like a dead
 * one, and the agent does not know a mount's password. The interposer therefore counts the refusals. Any host can make
 * an absent mount appear refused, so no election depends on this.
 *
 * <p><b>A problem has a detail besides its subject, summary and remedy.</b> The doctor shows longer explanations there,
 * and {@code detail} is a stable member of its JSON output. For existing scripts, the JSON also keeps {@code message}.
 *
 * <p><b>Messages give the path of the installed manual,</b> because a site in trouble may have no access to the
 * internet.
 */
package org.mfsha.node.status;
