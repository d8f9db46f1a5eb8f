/**
 * Verifies the deletions that chunkservers were still executing when they reconnected; see "Commands that outlast their
 * master" in docs/internals/recovery.md. No client is involved, so the agent calls {@code DeletionCheck} directly.
 */
package org.mfsha.moosefs.recovery.deletions;
