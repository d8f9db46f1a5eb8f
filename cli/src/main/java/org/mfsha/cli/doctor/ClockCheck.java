package org.mfsha.cli.doctor;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.mfsha.node.checks.Check;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;

/**
 * Checks that the clock keeps advancing while a hypervisor has paused this virtual machine. Otherwise a lease does not
 * expire during that time.
 *
 * @param source the kernel's clock source
 */
public record ClockCheck(String source) implements Check {
    /**
     * When a paused virtual machine resumes, QEMU resets this clock to its earlier value (hw/i386/kvm/clock.c,
     * kvmclock_vm_state_change), whereas the CPU's time stamp counter keeps running.
     */
    private static final String STOPPABLE = "kvm-clock";

    /**
     * Reads the kernel's current clock source.
     *
     * @param root the file system root, {@code /} except in tests
     */
    static ClockCheck of(Path root) throws IOException {
        return new ClockCheck(
                Files.readString(root.resolve("sys/devices/system/clocksource/clocksource0/current_clocksource"))
                        .strip());
    }

    @Override
    public String subject() {
        return "clock";
    }

    @Override
    public List<Problem> findings() {
        if (!source.equals(STOPPABLE)) {
            return List.of();
        }
        return List.of(ProblemId.PAUSABLE_CLOCK.local(
                "the clock of this virtual machine does not advance while the hypervisor has paused it (" + STOPPABLE
                        + ")",
                "if it is paused as the leader, it briefly answers clients after it resumes, even though"
                        + " another node has taken over",
                "run `mfsha step-down` on this node before the virtual machine is paused, including for a"
                        + " snapshot or backup"));
    }
}
