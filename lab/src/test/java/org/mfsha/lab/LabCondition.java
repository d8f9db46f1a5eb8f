package org.mfsha.lab;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.extension.ConditionEvaluationResult;
import org.junit.jupiter.api.extension.ExecutionCondition;
import org.junit.jupiter.api.extension.ExtensionContext;

/** Disables a test unless this machine can run a lab, which requires root, FUSE and the MooseFS programs. */
final class LabCondition implements ExecutionCondition {
    private static final List<Path> REQUIRED_PATHS = List.of(
            Path.of("/dev/fuse"),
            MooseFs.selected().program("mfsmaster"),
            MooseFs.selected().program("mfschunkserver"),
            MooseFs.selected().program("mfsmount"),
            Path.of("/usr/bin/nsenter"),
            Path.of("/sbin/ip"));

    @Override
    public ConditionEvaluationResult evaluateExecutionCondition(ExtensionContext context) {
        if (!System.getProperty("user.name").equals("root")) {
            return ConditionEvaluationResult.disabled("a lab requires root privileges");
        }
        Optional<Path> absent =
                REQUIRED_PATHS.stream().filter(path -> !Files.exists(path)).findFirst();
        return absent.map(path -> ConditionEvaluationResult.disabled("a lab requires " + path))
                .orElseGet(() -> ConditionEvaluationResult.enabled("all prerequisites for a lab are met"));
    }
}
