/** One host's files and programs, and the records and the protocol that the daemon and the commands share. */
package org.mfsha.node;
