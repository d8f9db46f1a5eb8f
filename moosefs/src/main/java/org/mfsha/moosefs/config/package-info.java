/**
 * Parses and interprets the operator's {@code mfsmaster.cfg}, and derives the configuration for a standby or a serving
 * master from it. {@link org.mfsha.moosefs.config.MasterConfigFile} is the only parser of that format, and
 * {@code MasterConfigFileIT} compares it with the real daemons.
 * {@link org.mfsha.moosefs.config.ExportTable} evaluates {@code mfsexports.cfg}.
 */
package org.mfsha.moosefs.config;
