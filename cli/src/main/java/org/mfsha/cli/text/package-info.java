/** Formats the output of commands for a terminal: the status, tables, colours and progress bars. */
package org.mfsha.cli.text;
