/** The commands that an operator runs. {@link org.mfsha.cli.Main} is the entry point of {@code mfsha}. */
package org.mfsha.cli;
