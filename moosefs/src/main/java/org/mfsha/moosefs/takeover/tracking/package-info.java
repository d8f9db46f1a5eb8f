/**
 * Provides what all trackers share. A {@code Tracker} reads a checkpoint through the {@code TolerantReader}, and then
 * observes each changelog entry.
 */
package org.mfsha.moosefs.takeover.tracking;
