/**
 * Implements {@code make bench}, which measures the figures of {@code docs/reference/benchmarks.md}.
 *
 * <p>{@code Cells} lists the measurements. {@code ResultFile} stores their trials, all from one commit and one machine,
 * and {@code Planner} derives the next trial from these records alone. {@code Bench} is the command; it enforces the
 * time limit by measuring in a separate process, {@code TrialRunner}. {@code scripts/bench-report} generates the
 * documents from the file.
 *
 * <p>{@code WaitTrial} times every kind of call in one fault, and {@code WaitSeries} runs it for each fault in turn.
 * {@code PauseTrial} counts the reactions to short pauses of healthy hosts.
 * {@code RecoverySeries} provides and reuses large clusters, and {@code RecoveryTrial} powers their leader off under an
 * open-loop load on cold files. {@code OverheadTrial} compares mfsha's throughput with a plain mfsmaster's, and
 * {@code ApplicationTrial} does the same for programs on a mount. {@code Network} delays the links for the latter,
 * because a lab without delay hides the cost of waiting for the standby.
 *
 * <p>Trials access a tool only through {@code SystemUnderTest}. Each tool is configured as an operator would configure
 * it. {@code MfshaSystem} has the default settings. {@code ScriptedSystem} is the traditional setup; its scripts are
 * resources in this package.
 *
 * <p>In the traditional setup with ucarp (called "how-to"), the up script adds the virtual IP and starts the restore in
 * the background. The restore waits 3 s for the election to settle, moves leftover files out of the data directory,
 * stops the metalogger, runs {@code mfsmaster -a} and restarts the metalogger. If the restore fails, it stops the local
 * ucarp. The keepalived setup uses the same restore script without the wait, and has the usual check for the mfsmaster
 * process. The MooseFS programs, chunkservers, clients and network come from the lab and are the same for all tools
 * ({@code HostFiles} lists the settings that differ from MooseFS's defaults).
 */
package org.mfsha.lab.bench;
