/**
 * Connects {@link org.mfsha.moosefs.undelete.Undelete} to this node's archive, to the leader's mfsmaster and to the
 * operator's terminal.
 */
package org.mfsha.cli.undelete;
