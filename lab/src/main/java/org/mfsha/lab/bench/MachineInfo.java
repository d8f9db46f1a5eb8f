package org.mfsha.lab.bench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import org.mfsha.lab.MooseFs;
import org.mfsha.lab.system.Commands;

/**
 * Describes the machine and the software versions of a benchmark run. Results are comparable only if all of these
 * match.
 */
final class MachineInfo {
    private MachineInfo() {}

    /**
     * Returns the hardware description and the software versions as named text values.
     *
     * @param root the root of a built checkout
     */
    static Map<String, String> describe(Path root) throws IOException, InterruptedException {
        Map<String, String> info = new LinkedHashMap<>();
        info.put("processors", runShell("echo $(nproc) x $(sed -n 's/^model name.*: //p' /proc/cpuinfo | head -n 1)"));
        info.put(
                "memory",
                Long.parseLong(runShell("awk '/^MemTotal/ { print $2 }' /proc/meminfo")) / (1 << 20) + " GiB");
        info.put("kernel", runShell("uname -r"));
        info.put("java", System.getProperty("java.vendor.version", System.getProperty("java.version")));
        info.put("moosefs", MooseFs.selected().version().toString());
        for (String name : new String[] {"ucarp", "keepalived"}) {
            info.put(name, runShell("dpkg-query -W -f '${Version}' " + name + " || echo unknown"));
        }
        // Builds are reproducible, so the same code yields the same hash. The lab's own jar is excluded.
        String buildHashCommand =
                "cat $(ls lib/mfsha-*.jar | grep -v mfsha-lab-) mfsha-guard mfsha-hook-client *.so | sha256sum | cut -c 1-12";
        info.put("mfsha build", runShell("cd '" + root + "/build/mfsha' && " + buildHashCommand));
        return info;
    }

    private static String runShell(String script) throws IOException, InterruptedException {
        return Commands.run("sh", "-c", script);
    }

    /**
     * Returns the load averages over the last 1, 5 and 15 minutes, which show how busy the machine is with other work.
     */
    static String loadAverage() throws IOException, InterruptedException {
        return runShell("cut -d ' ' -f 1-3 /proc/loadavg");
    }

    /** Returns the machine's total memory. */
    static long totalMebibytes() throws IOException {
        return meminfoMebibytes("MemTotal:");
    }

    /** Returns the memory that is still available to programs. */
    static long availableMebibytes() throws IOException {
        return meminfoMebibytes("MemAvailable:");
    }

    private static long meminfoMebibytes(String field) throws IOException {
        String line = Files.readAllLines(Path.of("/proc/meminfo")).stream()
                .filter(each -> each.startsWith(field))
                .findFirst()
                .orElseThrow(() -> new IOException("/proc/meminfo has no " + field));
        return Long.parseLong(line.replaceAll("\\D", "")) / 1024;
    }
}
