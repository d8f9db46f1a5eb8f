/**
 * {@code make bench}: mfsha beside what administrators build without it, on the same machine, in the same run.
 *
 * <p>{@code Bench} is the command. {@code Plan} says what is measured in which order: whole runs one after another, in each
 * run every tool after the other in each case, so that a run that is broken off leaves comparable results. {@code
 * results.json} is written after each trial; the next start goes on where the last one ended. {@code FaultTrial} puts both
 * applications of {@code lab.load} on a cluster at full speed and lets one fault happen. {@code CostTrial} measures what
 * mfsha costs while nothing happens. {@code bin/bench-report} makes table, charts and document from the results alone.
 *
 * <p>The recovery benchmark measures takeovers in large installations and writes {@code recovery.json}. {@code RecoveryPlan}
 * selects its trials, {@code RecoverySeries} provides and reuses clusters, and {@code RecoveryTrial} injects one fault under an
 * open-loop load on cold files and observes until all chunks are registered.
 *
 * <p>{@code Contender} is all that a measurement knows of a tool, which is set up as its administrator would. {@code Mfsha} is
 * two candidates and a witness, or two candidates whose leader the real ucarp chooses, through the hooks in {@code
 * packaging/ucarp}. {@code ScriptedContender} is the classic system, whose scripts are resources beside these classes. With
 * ucarp, the how-to, the up script adds the shared address and starts the slow work in the background, which lets the
 * machines settle for 3 s, moves leftovers aside, stops the metalogger, runs {@code mfsmaster -a} and starts the metalogger
 * again; when the restore fails it ends its own ucarp. keepalived restores with the same script, does not need to settle, and
 * has the usual check for the process. Programs, chunkservers, clients and network are the lab's own and the same for all
 * ({@code HostFiles} lists what is not MooseFS's default).
 */
package org.mfsha.lab.bench;
