/**
 * Fault-injection experiments. Each experiment creates clusters, runs a workload on them, injects faults into the
 * masters, checks the invariants and records the results.
 *
 * <p>{@link org.mfsha.lab.experiment.Experiment} is the base class: it creates and removes the clusters, saves their
 * logs and prints the progress. Its subclasses are {@link org.mfsha.lab.experiment.Demo} (four steps, explained for a
 * new user), {@link org.mfsha.lab.experiment.Losses} (repeated losses of the leader's host),
 * {@link org.mfsha.lab.experiment.Chaos} (all kinds of faults, in a random schedule generated from a seed) and the
 * benchmarks in the package {@code bench} (mfsha compared with other tools).
 *
 * <p>{@link org.mfsha.lab.experiment.Apps} runs real applications ({@code Application}) instead of the lab's workload.
 * {@link org.mfsha.lab.experiment.WrongReads} runs only the mixed jobs and those that have a model.
 *
 * <p>A {@code Fault} can be injected and reverted. {@code FaultKind} lists the faults from which a chaos run generates
 * its {@code Schedule}, with the operations and outage that each may affect. {@code ChaosRun} executes it: it waits
 * for a steady state ({@code Topology}), injects a round of faults, waits for a steady state again, and collects the
 * workload's results, the packet capture and the agents' history ({@code Observer}, {@code Observation}).
 * {@code JobRecorder} collects the errors and delays on all mounts, and some rounds add a {@code MovingService}. As a
 * control, the same run can crash and restart a plain mfsmaster.
 *
 * <p>{@code InvariantChecker} checks the invariants and reports each {@code Violation}. In all experiments, no
 * acknowledged operation may be lost, except where the fault permits it, and no application may get an error. A chaos
 * run also checks that a lock held by a live client is not granted to another client, that two nodes never serve at the
 * same time, that service resumes within {@code OutageBounds}, and that there is a leader with a hot standby after each
 * round. Each round produces a {@code RoundResult}. {@code Summary} aggregates the results and is written to
 * {@code summary.json}.
 *
 * <p>{@code Permitted} lists every exception to these rules, with a condition on the settings and the injected faults.
 * {@code RoundLog} keeps the rounds of all chaos runs, from which {@code Coverage} finds the kinds of faults that
 * remain, and {@code Control} how often plain MooseFS gives a wrong result.
 */
package org.mfsha.lab.experiment;
