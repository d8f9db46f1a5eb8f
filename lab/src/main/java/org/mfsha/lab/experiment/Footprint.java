package org.mfsha.lab.experiment;

import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import org.mfsha.lab.Host;
import org.mfsha.lab.HostKind;
import org.mfsha.lab.Lab;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.system.HostProcess;

/**
 * The memory and CPU usage of the processes on candidates and witnesses at one point in time.
 *
 * @param nanos the time of the measurement ({@link System#nanoTime()})
 * @param residentKib the resident memory, keyed by {@code HOST PROGRAM}
 * @param cpuMillis the cumulative CPU time, keyed by {@code HOST PROGRAM}
 */
public record Footprint(long nanos, Map<String, Long> residentKib, Map<String, Long> cpuMillis) {
    private static final Set<HostKind> MEASURED_HOST_KINDS = Set.of(HostKind.CANDIDATE, HostKind.WITNESS);

    /** Measures the current usage in a lab. */
    public static Footprint of(Lab lab) throws IOException {
        Map<String, Long> residentKib = new LinkedHashMap<>();
        Map<String, Long> cpuMillis = new LinkedHashMap<>();
        for (Host host : lab.hosts()) {
            if (MEASURED_HOST_KINDS.contains(host.kind())) {
                for (HostProcess process : lab.processes(host.name(), ProcessSelector.ALL)) {
                    String name = host.name() + " " + program(host, process);
                    residentKib.merge(name, process.residentKib(), Long::sum);
                    cpuMillis.merge(name, process.cpuMillis(), Long::sum);
                }
            }
        }
        return new Footprint(System.nanoTime(), residentKib, cpuMillis);
    }

    /**
     * Returns the average CPU usage since an earlier measurement, in thousandths of one CPU, keyed by {@code HOST
     * PROGRAM}.
     */
    public Map<String, Long> millicoresSince(Footprint earlier) {
        double seconds = (nanos - earlier.nanos) / 1e9;
        Map<String, Long> usage = new LinkedHashMap<>();
        cpuMillis.forEach((name, millis) -> {
            long used = Math.max(0, millis - earlier.cpuMillis.getOrDefault(name, 0L));
            usage.put(name, Math.round(used / seconds));
        });
        return usage;
    }

    private static String program(Host host, HostProcess process) {
        return ProcessSelector.AGENT.matches(host, process) ? "agent" : process.name();
    }
}
