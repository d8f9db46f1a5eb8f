package org.mfsha.lab.bench;

import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.stream.IntStream;
import org.mfsha.lab.Host;
import org.mfsha.lab.Lab;
import org.mfsha.lab.LabException;
import org.mfsha.lab.system.Commands;

/**
 * Gives the serving mfsmasters the last CPU, and moves this JVM and all other processes of the labs to the remaining
 * CPUs. If there is only one CPU, they all share it. Not thread-safe.
 *
 * <p>It also keeps each CPU busy at idle priority, because the time to wake a halted virtual CPU varies widely.
 */
final class DedicatedCpu implements AutoCloseable {
    /** taskset fails if a thread exits while it runs. */
    private static final String PIN =
            "for pid; do until taskset --all-tasks --pid $0 $pid || [ ! -e /proc/$pid ]; do :; done; done >/dev/null";

    /**
     * Spins on the given CPUs until the input ends, which includes the death of this JVM. SCHED_IDLE would not yield to
     * other sessions, because autogroups are scheduled first (sched(7)). So this needs cpu.idle of Linux 5.15.
     */
    private static final String SPIN = """
            group=/sys/fs/cgroup/cpu
            [ -d $group ] || group=/sys/fs/cgroup
            group=$group/mfsha-bench-$$
            mkdir $group && echo 1 >$group/cpu.idle || { echo "measuring without spinners" >&2; set --; }
            for cpu; do
                taskset --cpu-list $cpu sh -c 'echo $$ >$0/cgroup.procs && while :; do :; done' $group &
            done
            read -r
            jobs -p | xargs --no-run-if-empty kill
            wait
            rmdir $group
            """;

    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private final Collection<Lab> labs;
    private final BigInteger allowed;
    private final Process spinners;

    /** Starts the spinners. The processes stay where they are until {@link #assign} is called. */
    DedicatedCpu(Collection<Lab> labs) throws IOException, InterruptedException {
        this.labs = labs;
        String mask = Commands.run(
                "taskset", "--pid", Long.toString(ProcessHandle.current().pid()));
        allowed = new BigInteger(mask.substring(mask.lastIndexOf(' ') + 1), 16);
        List<String> command = new ArrayList<>(List.of("setsid", "bash", "-c", SPIN, "spinners"));
        IntStream.range(0, allowed.bitLength()).filter(allowed::testBit).forEach(cpu -> command.add("" + cpu));
        spinners = new ProcessBuilder(command)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
    }

    /** Dedicates the last CPU to the processes with these ids, and gives their sessions the same priority. */
    void assign(List<Long> masters) throws IOException, InterruptedException {
        // An agent raises the priority of its session. Its idle mfsmaster would then displace the plain one.
        for (long pid : masters) {
            Path autogroup = Path.of("/proc/" + pid + "/autogroup");
            if (Files.exists(autogroup)) {
                Files.writeString(autogroup, "-19");
            }
        }
        if (allowed.bitCount() > 1) {
            BigInteger last = BigInteger.ONE.shiftLeft(allowed.bitLength() - 1);
            pin(allProcesses(), allowed.andNot(last));
            pin(masters, last);
        }
    }

    private List<Long> allProcesses() throws IOException {
        List<Long> pids = new ArrayList<>(List.of(ProcessHandle.current().pid()));
        for (Lab lab : labs) {
            for (Host host : lab.hosts()) {
                pids.addAll(host.namespace().pids());
            }
        }
        return pids;
    }

    private static void pin(List<Long> pids, BigInteger cpus) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of("sh", "-c", PIN, cpus.toString(16)));
        pids.forEach(pid -> command.add(pid.toString()));
        Commands.run(command);
    }

    /** Stops the spinners, and lets all processes use all CPUs again. */
    @Override
    public void close() throws IOException {
        spinners.getOutputStream().close();
        try {
            pin(allProcesses(), allowed);
            if (!spinners.waitFor(TIMEOUT)) {
                throw new LabException("the spinners of process " + spinners.pid() + " did not exit");
            }
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new LabException("interrupted while releasing the CPUs", interrupted);
        }
    }
}
