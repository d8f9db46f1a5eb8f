package org.mfsha.cli.doctor;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.mfsha.node.checks.Check;
import org.mfsha.node.config.ByteSize;
import org.mfsha.node.installation.MemoryRequirement;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;

/**
 * Checks that the host has enough memory for a second mfsmaster process next to the running one. A second process is
 * needed during adoption, whenever a new replica is loaded, and every hour when mfsmaster forks to save its metadata.
 *
 * @param forkMayFail whether the kernel may refuse that fork, even though the child process would use little memory
 */
public record MemoryCheck(MemoryRequirement need, boolean forkMayFail) implements Check {
    /** The warning comes 25 % before memory runs short, because adding memory takes time. */
    private static final double GROWTH_MARGIN = 1.25;

    private static final String OVERCOMMIT_ALWAYS = "1"; // proc_sys_vm(5), overcommit_memory

    /** Reads the kernel's overcommit policy and the total memory of this host. */
    static MemoryCheck of(MemoryRequirement need, Path proc) throws IOException {
        boolean alwaysOvercommits = Files.readString(proc.resolve("sys/vm/overcommit_memory"))
                .strip()
                .equals(OVERCOMMIT_ALWAYS);
        return new MemoryCheck(need, !alwaysOvercommits && need.neededBytes() > MemoryRequirement.total(proc) / 2);
    }

    @Override
    public String subject() {
        return "memory (" + ByteSize.format(need.availableBytes()) + " available)";
    }

    @Override
    public List<Problem> findings() {
        List<Problem> findings = new ArrayList<>();
        if (!need.isMet()) {
            findings.add(ProblemId.HOST_TOO_SMALL.local(
                    "a second mfsmaster needs " + ByteSize.format(need.neededBytes()) + " of memory, but only "
                            + ByteSize.format(need.availableBytes()) + " is available",
                    "the kernel may kill the serving mfsmaster when a new replica is loaded on this host",
                    "add memory, or stop other services on this host"));
        } else if (need.availableBytes() < need.neededBytes() * GROWTH_MARGIN) {
            findings.add(ProblemId.RESOURCES_LOW.local(
                    "there is barely enough memory for a second mfsmaster (" + ByteSize.format(need.neededBytes())
                            + " needed, " + ByteSize.format(need.availableBytes()) + " available)",
                    "if the metadata grows by a quarter, a new replica cannot be loaded next to the serving mfsmaster",
                    "plan to add memory"));
        }
        if (forkMayFail) {
            findings.add(ProblemId.RESOURCES_LOW.local(
                    "mfsmaster uses about half of this host's memory or " + "more, and vm.overcommit_memory is not 1",
                    "the kernel may refuse the fork for the hourly metadata save; "
                            + "mfsmaster then saves in the foreground, which blocks all clients",
                    "run `sysctl -w vm.overcommit_memory=1`, as MooseFS "
                            + "recommends, and add the setting to /etc/sysctl.d"));
        }
        return List.copyOf(findings);
    }
}
