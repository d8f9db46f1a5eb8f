package org.mfsha.moosefs.layout;

import java.io.IOException;
import java.util.Optional;
import org.mfsha.moosefs.files.MetadataFile;
import org.mfsha.moosefs.wire.MooseVersion;

/**
 * Determines the minimum version of clients and chunkservers. A master rejects those that do not support the erasure
 * coding formats that its files may use.
 */
public final class MinClientVersion {
    private static final MooseVersion MIN_VERSION_FOR_EC8 = new MooseVersion(4, 0, 0);
    private static final MooseVersion MIN_VERSION_FOR_EC4 = new MooseVersion(4, 26, 0);

    private MinClientVersion() {}

    /**
     * Returns the oldest version that the master accepts. A file system created with MooseFS 4 has storage classes with
     * erasure coding from the start; others have them once an operator has defined one (storageclass.c,
     * sclass_check_ec; matoclserv.c; 4.59.2).
     *
     * @return empty if all versions are accepted, or if the layout of the storage class section is unknown
     */
    public static Optional<MooseVersion> of(MetadataFile checkpoint) throws IOException {
        Optional<MetadataFile.Section> classes = checkpoint.section("SCLA").filter(section -> section.format() >= 0x1C);
        Optional<Layout> layout = classes.flatMap(Layout::of);
        if (layout.isEmpty()) {
            return Optional.empty();
        }
        long[] erasureCodingVersion = new long[1];
        SectionReader.read(checkpoint, classes.get(), layout.get(), (header, _) -> {
            erasureCodingVersion[0] = header.value("version of erasure coding");
            return false;
        });
        return switch ((int) erasureCodingVersion[0]) {
            case 0 -> Optional.empty();
            case 1 -> Optional.of(MIN_VERSION_FOR_EC8);
            default -> Optional.of(MIN_VERSION_FOR_EC4);
        };
    }
}
