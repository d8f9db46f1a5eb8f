package org.mfsha.moosefs.placement;

/**
 * The progress of one mfsmaster's replications around a sample of its {@link Site}. They are numbered from 1.
 *
 * @param ended all up to this number had ended before the sample was taken
 * @param ordered the number of the last one that had been ordered after the sample was taken
 */
public record Replications(long ended, long ordered) {}
