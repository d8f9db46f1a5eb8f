/**
 * Tracks the clients of the previous master: their sessions, open files and latest changes. The recovery proxy receives
 * the result as {@code InheritedState}.
 */
package org.mfsha.moosefs.takeover.clients;
