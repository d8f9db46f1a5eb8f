package org.mfsha.cli.doctor;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.mfsha.node.checks.Check;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;

/**
 * Checks for a CPU quota, with which the kernel can stall the guard together with mfsmaster. See "Enforcement of the
 * lease" in docs/internals/election.md.
 *
 * @param quota the file that sets a CPU quota for the container, if there is one
 */
record ContainerCheck(Optional<Path> quota) implements Check {
    /** The files by which Docker, Podman and systemd identify a container. */
    private static final List<String> MARKERS = List.of(".dockerenv", "run/.containerenv", "run/systemd/container");

    /** The quota of a container's own cgroup, in version 2 and 1. The quotas of its ancestors are not visible. */
    private static final List<String> QUOTAS = List.of("sys/fs/cgroup/cpu.max", "sys/fs/cgroup/cpu/cpu.cfs_quota_us");

    /**
     * Returns whether this process runs in a container.
     *
     * @param root the file system root, {@code /} except in tests
     */
    static boolean isContainer(Path root) {
        return MARKERS.stream().map(root::resolve).anyMatch(Files::exists);
    }

    /** Reads the container's CPU quota. */
    static ContainerCheck of(Path root) throws IOException {
        for (Path file :
                QUOTAS.stream().map(root::resolve).filter(Files::exists).toList()) {
            if (Stream.of("max", "-1").noneMatch(Files.readString(file)::startsWith)) {
                return new ContainerCheck(Optional.of(file));
            }
        }
        return new ContainerCheck(Optional.empty());
    }

    @Override
    public String subject() {
        return "container";
    }

    @Override
    public List<Problem> findings() {
        List<Problem> findings = new ArrayList<>();
        quota.ifPresent(file -> findings.add(ProblemId.RESOURCES_LOW.local(
                "this container has a CPU quota (" + file + ")",
                "when the quota is used up, the agent and the guard stall, which can "
                        + "cause a takeover and delays the fencing of mfsmaster",
                "remove the CPU limit, and use a CPU weight or a set of CPUs instead")));
        return List.copyOf(findings);
    }
}
