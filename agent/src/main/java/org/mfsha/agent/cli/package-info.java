/**
 * The {@code mfsha} command line: the {@code run} command, which starts the agent, and the commands that operators use
 * to set up, query and control it. Every error message states what is wrong, where, and how to fix it. Each kind of
 * failure has its own exit status ({@link org.mfsha.agent.cli.ExitStatus}).
 *
 * <p>{@code promote}, {@code demote} and {@code external-check} are not implemented here. The hooks of an external
 * failover manager run them as often as every second, so they are handled by a native program that needs no JVM
 * ({@code guard/hook-client}).
 *
 * <p>The subpackage {@link org.mfsha.agent.cli.setup} sets up new nodes, and {@link org.mfsha.agent.cli.manual}
 * generates the manual pages and the bash completion.
 */
package org.mfsha.agent.cli;
