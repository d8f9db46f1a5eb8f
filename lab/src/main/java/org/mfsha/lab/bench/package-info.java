/**
 * Implements {@code make bench}, which compares mfsha with the failover setups that operators build without it, on the
 * same machine and in the same run.
 *
 * <p>{@code Bench} is the command. {@code Plan} defines the trials and their order: each run is completed before the
 * next starts, and within a run all tools are measured consecutively for each case, so an interrupted benchmark leaves
 * comparable results. {@code results.json} is written after each trial, and the next invocation resumes from it.
 * {@code FaultTrial} runs both applications of {@code lab.load} at full speed and injects one fault. {@code OverheadTrial}
 * measures the overhead of mfsha in the absence of faults. {@code bin/bench-report} generates the tables, charts and
 * document from the result files alone.
 *
 * <p>The recovery benchmark measures takeovers in large installations and writes {@code recovery.json}.
 * {@code RecoveryPlan} selects its trials, {@code RecoverySeries} provides and reuses clusters, and
 * {@code RecoveryTrial} injects one fault under an open-loop load on cold files and observes the cluster until all
 * chunks are registered.
 *
 * <p>Trials access a tool only through {@code SystemUnderTest}. Each tool is configured as an operator would configure it.
 * {@code MfshaSystem} runs two candidates and a witness, or two candidates whose leader the real ucarp elects through the
 * hooks in {@code packaging/ucarp}. {@code ScriptedSystem} is the traditional setup; its scripts are resources in
 * this package.
 *
 * <p>In the traditional setup with ucarp (called "how-to"), the up script adds the virtual IP and starts the restore in
 * the background. The restore waits 3 s for the election to settle, moves leftover files out of the data directory,
 * stops the metalogger, runs {@code mfsmaster -a} and restarts the metalogger. If the restore fails, it stops the local
 * ucarp. The keepalived setup uses the same restore script without the wait, and has the usual check for the mfsmaster
 * process. The MooseFS programs, chunkservers, clients and network come from the lab and are the same for all tools
 * ({@code HostFiles} lists the settings that differ from MooseFS's defaults).
 */
package org.mfsha.lab.bench;
