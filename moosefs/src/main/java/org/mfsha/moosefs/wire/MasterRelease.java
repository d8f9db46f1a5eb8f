package org.mfsha.moosefs.wire;

import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Identifies a release of mfsmaster, and decides whether it can load the metadata of another release. Immutable.
 *
 * @param format a digest of the names and versions of the sections that this release writes to a metadata file, as
 *     eight hexadecimal digits; empty if it is unknown
 */
public record MasterRelease(MooseVersion version, Optional<String> format) {
    private static final Pattern FORMAT = Pattern.compile(" format: ([0-9a-f]{8})");

    /** Parses the output of {@code mfsmaster -v}, or the result of {@link #text}; empty if there is no version. */
    public static Optional<MasterRelease> parse(String text) {
        Matcher matcher = FORMAT.matcher(text);
        Optional<String> format = matcher.find() ? Optional.of(matcher.group(1)) : Optional.empty();
        return MooseVersion.parse(text).map(version -> new MasterRelease(version, format));
    }

    /**
     * Returns the version and, if it is known, the format digest, as {@code version: VERSION format: DIGEST}. The text
     * has at most 34 characters, and {@link MooseVersion#parse} can also read the version from it.
     */
    public String text() {
        return "version: " + version
                + format.map(digest -> " format: " + digest).orElse("");
    }

    /**
     * Returns whether this release can load the metadata that the other one saves. A release reads the files of all
     * older ones, and refuses a section whose version is higher than its own (metadata.c, meta_load, 4.59.2). For an
     * older release, the formats must therefore be known and equal. The major versions must be equal too, because they
     * determine the protocols that upgraded chunkservers and clients expect.
     */
    public boolean canLoadMetadataOf(MasterRelease other) {
        boolean sameFormat = format.isPresent() && format.equals(other.format);
        return version.compareTo(other.version) >= 0 || (sameFormat && version.major() == other.version.major());
    }
}
