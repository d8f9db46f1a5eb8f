package org.mfsha.lab.bench;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import org.mfsha.lab.MooseFs;
import org.mfsha.lab.system.Commands;

/** On what and with what is measured, in words by name. Results are comparable only if all of it is the same. */
final class About {
    private About() {}

    /** @param root the checkout, built */
    static Map<String, String> machine(Path root) throws IOException, InterruptedException {
        Map<String, String> about = new LinkedHashMap<>();
        about.put("processors", told("echo $(nproc) x $(sed -n 's/^model name.*: //p' /proc/cpuinfo | head -n 1)"));
        about.put("memory", Long.parseLong(told("awk '/^MemTotal/ { print $2 }' /proc/meminfo")) / (1 << 20) + " GiB");
        about.put("kernel", told("uname -r"));
        about.put("java", System.getProperty("java.vendor.version", System.getProperty("java.version")));
        about.put("moosefs", MooseFs.chosen().version().toString());
        for (String name : new String[] {"ucarp", "keepalived"}) {
            about.put(name, told("dpkg-query -W -f '${Version}' " + name + " || echo unknown"));
        }
        // The same for the same code: builds are reproducible. The lab's own jar does not count.
        String built =
                "cat $(ls lib/mfsha-*.jar | grep -v mfsha-lab-) mfsha-guard mfsha-ask *.so | sha256sum | cut -c 1-12";
        about.put("mfsha build", told("cd '" + root + "/build/mfsha' && " + built));
        return about;
    }

    private static String told(String script) throws IOException, InterruptedException {
        return Commands.run("sh", "-c", script);
    }

    /** How busy the machine is with other things: runnable tasks during the last 1, 5 and 15 minutes. */
    static String load() throws IOException, InterruptedException {
        return told("cut -d ' ' -f 1-3 /proc/loadavg");
    }

    /** Returns the machine's memory. */
    static long totalMebibytes() throws IOException {
        return meminfoMebibytes("MemTotal:");
    }

    /** Memory that programs could still get. */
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
