package org.mfsha.agent.admin.doctor;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.mfsha.agent.cluster.status.ProblemId;
import org.mfsha.agent.config.Guide;

/**
 * Checks for the two ways in which the kernel can stall the guard together with mfsmaster: a pause of the container and
 * a CPU quota. See "Containers" in docs/design/safety.md.
 *
 * @param quota the file that sets a CPU quota for the container, if there is one
 * @param synchronous whether synchronous replication is enabled
 */
record ContainerCheck(Optional<Path> quota, boolean synchronous) implements Check {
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
    static ContainerCheck of(Path root, boolean synchronous) throws IOException {
        for (Path file :
                QUOTAS.stream().map(root::resolve).filter(Files::exists).toList()) {
            if (Stream.of("max", "-1").noneMatch(Files.readString(file)::startsWith)) {
                return new ContainerCheck(Optional.of(file), synchronous);
            }
        }
        return new ContainerCheck(Optional.empty(), synchronous);
    }

    @Override
    public String subject() {
        return "container";
    }

    @Override
    public List<Finding> findings() {
        List<Finding> findings = new ArrayList<>();
        quota.ifPresent(file -> findings.add(new Finding(
                ProblemId.CPU_QUOTA,
                "this container has a CPU quota (" + file + ")",
                "when the quota is used up, the agent and the guard stall, which can "
                        + "cause a takeover and delays the fencing of mfsmaster",
                "remove the CPU limit, and use a CPU weight or a set of CPUs instead")));
        if (!synchronous) {
            findings.add(new Finding(
                    ProblemId.CONTAINER_NOT_SYNCHRONOUS,
                    "this candidate runs in a container, and SYNCHRONOUS is off",
                    "if the container is paused as the leader, it can acknowledge changes "
                            + "after another node has taken over, and these changes are lost",
                    "set SYNCHRONOUS = on on every candidate; see " + Guide.CONTAINERS.path()));
        }
        return List.copyOf(findings);
    }
}
