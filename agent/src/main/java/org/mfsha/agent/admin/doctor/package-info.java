/**
 * Implements {@code mfsha doctor}, which diagnoses problems on this host and in the cluster, both before and after the
 * agent is started.
 *
 * <p>A {@link org.mfsha.agent.admin.doctor.Check} is a record of collected facts that derives findings from them. It
 * sends no requests, so a test can construct it from fixed facts and assert on the findings.
 * {@link org.mfsha.agent.admin.doctor.HostChecks} collects the facts about this host.
 * {@link org.mfsha.agent.admin.doctor.ClusterChecks} collects the facts that only running agents can provide, including
 * the files that must be identical on all candidates ({@link org.mfsha.agent.config.SettingsFile}). A
 * {@link org.mfsha.agent.admin.doctor.DoctorReport} sorts the findings by severity. The agent runs some of the same
 * checks at startup and for the problems shown by {@code mfsha status}.
 *
 * <p>To add a check, write the record and collect its facts in {@code HostChecks.collect}, or in
 * {@code HostChecks.collectCandidateChecks} if it does not apply to witnesses. Give each finding a row in
 * {@link org.mfsha.agent.status.ProblemId}, and an example in the test class {@code FindingExamples}, from
 * which the reference documentation is generated.
 *
 * <p><b>The doctor names the edit for a mount at boot, and mfsha does not make it.</b> A systemd generator could make
 * all mounts wait for a leader. But without {@code nofail}, a waiting mount blocks the logins of ordinary users during
 * an outage. With {@code nofail}, services start before the mount at every boot, and write to the local disk. Only the
 * operator knows all of these services.
 *
 * <p><b>Only the doctor's lasting notes and three of its warnings can be silenced.</b> They describe choices of the
 * site. The other IDs cover faults, often with several causes, so silencing one cause would hide the next. A wrong
 * entry is a warning, because it must not keep an agent from starting.
 */
package org.mfsha.agent.admin.doctor;
