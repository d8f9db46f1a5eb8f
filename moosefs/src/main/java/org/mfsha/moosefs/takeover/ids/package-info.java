/**
 * Reserves the inode numbers and chunk IDs that lost entries may have assigned, because clients may still use them.
 * {@code LostTail} is the bound for those entries.
 *
 * <p><b>Inode numbers are reserved with changelog entries.</b> Ending the old sessions would not help, because mfsmount
 * keeps its descriptors. Creating files as a client would depend on the exports. If acknowledged entries may be lost, a
 * takeover fails unless the free numbers are known, because a longer outage is better than overwritten files.
 */
package org.mfsha.moosefs.takeover.ids;
