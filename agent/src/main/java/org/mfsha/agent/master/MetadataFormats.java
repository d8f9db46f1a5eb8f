package org.mfsha.agent.master;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.zip.CRC32;
import org.mfsha.moosefs.files.MetadataFile;
import org.mfsha.moosefs.wire.MasterRelease;
import org.mfsha.moosefs.wire.MooseVersion;
import org.mfsha.node.installation.InitialMetadata;
import org.mfsha.node.installation.MasterProgram;
import org.mfsha.node.installation.OfflineRestore;
import org.mfsha.node.storage.FileTrees;

/**
 * Determines and remembers the {@linkplain MasterRelease#format metadata format} of the releases of mfsmaster that are
 * installed on this host. mfsmaster cannot print it, but saves all sections even for an empty file system (metadata.c,
 * meta_store, 3.0.117 to 4.59.2). Thread-safe.
 */
final class MetadataFormats {
    private final Map<MooseVersion, String> formats = new ConcurrentHashMap<>();

    /** Returns the release that has printed this output of {@code mfsmaster -v}, with its format if that is known. */
    Optional<MasterRelease> releaseOf(String versionOutput) {
        return MooseVersion.parse(versionOutput)
                .map(version -> new MasterRelease(version, Optional.ofNullable(formats.get(version))));
    }

    /**
     * Has the installed mfsmaster save an empty file system, and records the format.
     *
     * @param directory a directory for temporary files, which is deleted afterwards
     */
    void examine(MasterProgram program, OfflineRestore restore, Path directory)
            throws IOException, InterruptedException {
        String installed = program.version();
        FileTrees.delete(directory);
        try {
            InitialMetadata.create(Files.createDirectories(directory), restore);
            String digest = digest(MetadataFile.open(directory.resolve("metadata.mfs")));
            // Otherwise the package was upgraded meanwhile, and it is unknown which release has run.
            if (program.version().equals(installed)) {
                MooseVersion.parse(installed).ifPresent(version -> formats.put(version, digest));
            }
        } finally {
            FileTrees.delete(directory);
        }
    }

    private static String digest(MetadataFile file) throws IOException {
        var text = new StringBuilder(file.format());
        for (MetadataFile.Section section : file.sections()) {
            text.append(' ').append(section.name()).append(section.layout());
        }
        var digest = new CRC32();
        digest.update(text.toString().getBytes(StandardCharsets.US_ASCII));
        return HexFormat.of().toHexDigits((int) digest.getValue());
    }
}
