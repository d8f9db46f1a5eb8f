/**
 * Generates the manual pages and the bash completion script. Commands and options come from picocli's model.
 * Configuration keys come from {@code mfsha.cfg.dist}, which a test checks against {@link org.mfsha.node.config}. The
 * package build runs the generator, so the pages always match the installed version. {@code docs/reference/manual.md}
 * is generated from the same sources, and a test fails if it is out of date.
 */
package org.mfsha.cli.manual;
