/**
 * Experiments: clusters that are made for them, applications at work, things that happen to the masters, a judgement and a
 * record.
 *
 * <p>{@link org.mfsha.lab.experiment.Experiment} makes and removes the clusters, keeps their logs and tells a person. Its
 * plans are {@link org.mfsha.lab.experiment.Demo} (four steps, told to somebody who is new), {@link
 * org.mfsha.lab.experiment.Losses} (the same few faults, hundreds of times), {@link org.mfsha.lab.experiment.Chaos}
 * (everything that can be broken, drawn from a seed) and, in a package of its own, {@code bench} (mfsha beside other tools).
 *
 * <p>{@link org.mfsha.lab.experiment.Apps} runs real applications ({@code Application}) instead of the lab's workload.
 *
 * <p>What happens is a {@code Fault}; {@code Kind} is the table of all that chaos draws a {@code Schedule} from, with what
 * each may cost. {@code ChaosRun} goes through it: it waits for calm ({@code Scene}), lets a round of faults happen, waits
 * for calm again and collects what the applications, the wire and the agents saw ({@code Observer}, {@code Observation}).
 *
 * <p>{@code Judge} says what must not be ({@code Violation}), for all plans alike: every acknowledged change is there and no
 * application sees an error. In chaos also: a lock that a living client has is given to nobody else; never do two nodes
 * serve; service comes back within {@code Bounds}; after each round there is a leader with a hot standby. What comes of a
 * round is a {@code Result}, all of them are a {@code Summary}, which is {@code summary.json}.
 */
package org.mfsha.lab.experiment;
