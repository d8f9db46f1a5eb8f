/**
 * Describes, for the operator, the entries that existed only on a failed master. {@code LostChangeDescriber} is the
 * entry point.
 */
package org.mfsha.moosefs.takeover.lost;
