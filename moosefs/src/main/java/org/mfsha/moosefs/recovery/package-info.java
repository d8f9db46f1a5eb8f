/**
 * Decision logic of the recovery proxy, which sits between the clients and a newly promoted mfsmaster.
 *
 * <p>A promoted master has all metadata but lacks two things: the locations of the chunks, which the chunkservers must
 * register again, and the state that the previous master held only in memory. Until both are rebuilt, some of its
 * replies are wrong and some requests are harmful. {@link org.mfsha.moosefs.recovery.RecoveryPolicy} delays, retries or
 * corrects those requests individually, and finally hands each client over to a direct connection.
 * {@code docs/internals/recovery.md} explains each protection.
 *
 * <p>Each protection has a subpackage that owns its tables, and one class that only the policy calls. A protection does
 * not call another one, except for the queries of {@code LockView} and {@code LateMountView}. All of them share the
 * packages {@code clients} and {@code protocol}. {@code ArchitectureTest} enforces these rules.
 *
 * <p>These packages perform no I/O and read no clock. Times are nanoseconds on one monotonic clock, supplied by the
 * caller. No class is thread-safe unless it is immutable. Source references are to MooseFS 4.59.2 and hold for 3.0.117
 * unless noted.
 */
package org.mfsha.moosefs.recovery;
