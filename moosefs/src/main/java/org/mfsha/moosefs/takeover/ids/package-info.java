/**
 * Reserves the inode numbers and chunk IDs that lost entries may have assigned, because clients may still use them.
 * {@code LostTail} is the bound for those entries.
 */
package org.mfsha.moosefs.takeover.ids;
