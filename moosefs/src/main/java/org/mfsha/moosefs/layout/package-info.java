/**
 * Defines the binary layout of each section of a metadata file, for all supported MooseFS versions. Differences in
 * layout between versions are confined to this package.
 *
 * <p>{@link org.mfsha.moosefs.layout.Layout} looks up the layout for a section's name and layout version. The tables
 * are in {@code FileSystemLayouts}, {@code ClientLayouts} and {@code ChunkLayouts}, and each entry cites the MooseFS
 * source on which it is based. {@link org.mfsha.moosefs.layout.SectionReader} uses a layout to read a section record by
 * record.
 *
 * <p>If a new MooseFS version changes a section, only a new table entry is needed. Until it is added, callers proceed
 * without that section and report this. Only mfsmaster decides whether a file can be loaded.
 */
package org.mfsha.moosefs.layout;
