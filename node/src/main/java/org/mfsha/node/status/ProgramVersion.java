package org.mfsha.node.status;

import java.util.Optional;

/** Provides the version of mfsha. */
public final class ProgramVersion {
    private ProgramVersion() {}

    /** Returns the version from the JAR manifest, or {@code development} if the classes were not loaded from a JAR. */
    public static String get() {
        return Optional.ofNullable(ProgramVersion.class.getPackage().getImplementationVersion())
                .orElse("development");
    }
}
