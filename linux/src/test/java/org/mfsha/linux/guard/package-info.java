/**
 * Tests of the guard, the C program in {@code native/guard/} that stops mfsmaster when the lease expires. The tests run
 * it in network namespaces and send it the same commands as the agent.
 */
package org.mfsha.linux.guard;
