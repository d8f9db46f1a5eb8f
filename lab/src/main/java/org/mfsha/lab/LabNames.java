package org.mfsha.lab;

import java.nio.file.Path;
import java.util.Optional;
import java.util.regex.Pattern;
import org.mfsha.lab.system.NetworkNamespace;

/**
 * Derives the namespace names and directories of a lab from its name. The name must not contain a hyphen, so that the
 * namespace prefixes of two labs cannot overlap. Its length is limited, because it is part of the control socket paths.
 */
final class LabNames {
    private static final Pattern NAME = Pattern.compile("[a-z][a-z0-9_]{0,23}");
    private static final String NETWORK = "net";

    private LabNames() {}

    static String validate(String lab) throws LabException {
        if (!NAME.matcher(lab).matches()) {
            throw new LabException(
                    "invalid lab name \"" + lab + "\": expected a lower-case letter followed by up to 23 "
                            + "lower-case letters, digits or underscores");
        }
        return lab;
    }

    static String namespacePrefix(String lab) {
        return "mfsha-" + lab + "-";
    }

    static NetworkNamespace namespace(String lab, String host) {
        return new NetworkNamespace(namespacePrefix(lab) + host);
    }

    static NetworkNamespace network(String lab) {
        return namespace(lab, NETWORK);
    }

    static Path runDirectory(String lab) {
        return Path.of("/run/mfsha-lab", lab);
    }

    /** Returns the root of the checkout: the system property {@code mfsha.root}, or the working directory. */
    static Path root() {
        return Path.of(System.getProperty("mfsha.root", "")).toAbsolutePath().normalize();
    }

    /** Returns the directory that contains the labs: {@code MFSHA_LAB_HOME}, or {@code build/lab} of the checkout. */
    static Path defaultHome() {
        return Optional.ofNullable(System.getenv("MFSHA_LAB_HOME"))
                .map(home -> Path.of(home).toAbsolutePath().normalize())
                .orElseGet(() -> root().resolve("build").resolve("lab"));
    }

    /**
     * Returns the cache for generated metadata: {@code MFSHA_METADATA_CACHE}, or {@code build/metadata} of the
     * checkout.
     */
    static Path metadataCache() {
        return Optional.ofNullable(System.getenv("MFSHA_METADATA_CACHE"))
                .map(cache -> Path.of(cache).toAbsolutePath().normalize())
                .orElseGet(() -> root().resolve("build").resolve("metadata"));
    }
}
