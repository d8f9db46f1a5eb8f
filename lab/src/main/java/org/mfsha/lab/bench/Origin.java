package org.mfsha.lab.bench;

import java.io.IOException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.mfsha.lab.LabException;
import org.mfsha.lab.MooseFs;
import org.mfsha.lab.control.JsonFields;
import org.mfsha.lab.system.Commands;

/**
 * Identifies the sources, machine and software of a trial.
 *
 * @param commit the last commit that has changed the product or the lab, so that results and documents can be committed
 *     between two trials
 */
record Origin(String commit, String processors, long memoryGib, String kernel, Map<?, ?> versions) {
    private static final String SOURCES =
            "core/src/main moosefs/src/main linux/src/main node/src/main agent/src/main cli/src/main native bin/mfsha"
                    + " pom.xml core/pom.xml moosefs/pom.xml linux/pom.xml node/pom.xml agent/pom.xml cli/pom.xml"
                    + " packaging/mfsha.cfg.dist lab/src/main lab/pom.xml ':!*.md' ':!native/test'";

    /**
     * Describes this machine and checkout.
     *
     * @throws LabException if the sources of the product or the lab differ from the commit
     */
    static Origin current(Path root) throws IOException, InterruptedException {
        String changes = shell(root, "git status --porcelain --untracked-files=all -- " + SOURCES);
        if (!changes.isEmpty()) {
            throw new LabException(
                    "each result names its commit, so commit or remove these changes first:\n" + changes);
        }
        Map<String, String> versions = new LinkedHashMap<>();
        versions.put("moosefs", MooseFs.selected().version().toString());
        versions.put("java", System.getProperty("java.vendor.version", System.getProperty("java.version")));
        for (String name : List.of("ucarp", "keepalived")) {
            versions.put(name, shell(root, "dpkg-query -W -f '${Version}' " + name + " 2>/dev/null || echo unknown"));
        }
        return new Origin(
                shell(root, "git log -1 --format=%H -- " + SOURCES + " | cut -c 1-12"),
                shell(root, "echo $(nproc) x $(sed -n 's/^model name.*: //p' /proc/cpuinfo | head -n 1)"),
                MachineInfo.totalMebibytes() / 1024,
                shell(root, "uname -r"),
                versions);
    }

    private static String shell(Path root, String script) throws IOException, InterruptedException {
        return Commands.run("env", "-C", root.toString(), "bash", "-o", "pipefail", "-c", script);
    }

    static Origin of(JsonFields json) {
        JsonFields machine = json.object("machine");
        return new Origin(
                json.text("commit").orElse(""),
                machine.text("processors").orElse(""),
                machine.number("memory_gib"),
                machine.text("kernel").orElse(""),
                json.object("versions").map());
    }

    /** Describes what must be equal for all trials of a result file. */
    String describe() {
        return "commit " + commit + " on " + processors + ", " + memoryGib + " GiB, MooseFS " + versions.get("moosefs");
    }

    Map<String, Object> toJson() {
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("commit", commit);
        json.put("machine", Map.of("processors", processors, "memory_gib", memoryGib, "kernel", kernel));
        json.put("versions", versions);
        return json;
    }
}
