/**
 * Keeps mfsmaster from accepting outdated copies; see "Outdated copies" in docs/internals/recovery.md. No client is
 * involved, so the agent calls {@code PlaceholderPolicy} directly, for as long as it leads.
 */
package org.mfsha.moosefs.recovery.placeholders;
