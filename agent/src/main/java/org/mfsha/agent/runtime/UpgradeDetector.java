package org.mfsha.agent.runtime;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Optional;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;

/**
 * Detects that mfsha was upgraded after this process started. An upgrade does not restart an agent that the cluster
 * currently needs. That agent keeps running the old version (the systemd unit starts it from links that remain valid),
 * and the operator has to be notified.
 */
final class UpgradeDetector {
    private static final Problem REPLACED = ProblemId.AGENT_OUTDATED.local(
            "the mfsha installation has changed, but the agent still runs the old version",
            "restart it with `mfsha step-down --agent-only && systemctl restart mfsha`");

    private final Optional<Path> markerFile;
    private final String identity;

    /** @param markerFile a file that every installation replaces; empty disables the detection */
    UpgradeDetector(Optional<Path> markerFile) {
        this.markerFile = markerFile;
        this.identity = identity();
    }

    /** Returns a detector for the installation directory that the launcher passes in a system property. */
    static UpgradeDetector ofThisProcess() {
        return new UpgradeDetector(Optional.ofNullable(System.getProperty("mfsha.installed"))
                .map(directory -> Path.of(directory, "classpath")));
    }

    /** Returns a problem report if the installation has changed since this process started. */
    Optional<Problem> problem() {
        return identity().equals(identity) ? Optional.empty() : Optional.of(REPLACED);
    }

    private String identity() {
        try {
            if (markerFile.isEmpty()) {
                return "";
            }
            BasicFileAttributes file = Files.readAttributes(markerFile.get(), BasicFileAttributes.class);
            return file.fileKey() + " " + file.lastModifiedTime() + " " + file.size();
        } catch (IOException _) {
            return "gone";
        }
    }
}
