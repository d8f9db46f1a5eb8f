/**
 * Creates threads and executors ({@link org.mfsha.node.workers.Workers}), and describes the failures of tasks. It
 * depends on no other package of the agent, so that all of them can use it. {@code ARCHITECTURE.md} has an overview.
 */
package org.mfsha.node.workers;
