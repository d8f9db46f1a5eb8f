/**
 * Parses and interprets the operator's {@code mfsmaster.cfg}, and derives the configuration for a standby or a serving
 * master from it. The file format is that of MooseFS (mfscommon/cfg.c, 3.0.117).
 * {@link org.mfsha.moosefs.config.ExportTable} evaluates {@code mfsexports.cfg}.
 */
package org.mfsha.moosefs.config;
