/**
 * Parses and interprets the operator's {@code mfsmaster.cfg}, and derives the configuration for a standby or a serving
 * master from it. The file format is that of MooseFS (mfscommon/cfg.c, 3.0.117).
 */
package org.mfsha.moosefs.config;
