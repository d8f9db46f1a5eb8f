/**
 * Implements {@code mfsha doctor}, which diagnoses problems on this host and in the cluster, both before and after the
 * agent is started.
 *
 * <p>A {@link org.mfsha.node.checks.Check} is a record of collected facts that derives findings from them. It
 * sends no requests, so a test can construct it from fixed facts and assert on the findings.
 * {@code HostChecks} collects the facts about this host.
 * {@code ClusterChecks} collects the facts that only running agents can provide, including
 * the files that must be identical on all candidates ({@link org.mfsha.node.config.SettingsFile}). A
 * {@code DoctorReport} sorts the findings by severity. The agent runs some of the same
 * checks at startup and for the problems shown by {@code mfsha status}.
 *
 * <p>To add a check, write the record and collect its facts in {@code HostChecks.collect}, or in
 * {@code HostChecks.collectCandidateChecks} if it does not apply to witnesses. Give each finding a row in
 * {@link org.mfsha.node.status.ProblemId}, and an example in the test class {@code FindingExamples}, from
 * which the reference documentation is generated.
 *
 * <p><b>Only the doctor's lasting notes and three of its warnings can be silenced.</b> They describe choices of the
 * site. The other IDs cover faults, often with several causes, so silencing one cause would hide the next. A wrong
 * entry is a warning, because it must not keep an agent from starting.
 */
package org.mfsha.cli.doctor;
