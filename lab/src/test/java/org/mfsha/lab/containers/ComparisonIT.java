package org.mfsha.lab.containers;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.mfsha.lab.Lab;
import org.mfsha.lab.LabCleanup;
import org.mfsha.lab.LabSpec;
import org.mfsha.lab.MooseFs;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.TestLabs;
import org.mfsha.lab.control.AgentClient;
import org.mfsha.lab.system.Commands;
import org.mfsha.lab.system.HostProcess;
import tools.jackson.jr.ob.JSON;

/**
 * Measures takeovers in a lab, in Docker and in LXC. The three clusters run at the same time, and take turns in a rotating
 * order. The results are written to {@code build/containers/containers.json}; no time is asserted.
 */
final class ComparisonIT {
    private static final int RUNS = Integer.getInteger("mfsha.runs", 5);
    private static final List<String> PLATFORMS = List.of("hosts", "docker", "lxc");
    private static final List<String> FAULTS = List.of("host-loss", "process-kill");

    private final List<Map<String, Object>> trials = new ArrayList<>();

    @Test
    @Timeout(value = 2, unit = TimeUnit.HOURS)
    void everyTakeoverPreservesAcknowledgedOperations() throws Exception {
        try (Engine engine = Engine.start();
                var cleanup = LabCleanup.register(
                        Lab.up(LabSpec.named(TestLabs.uniqueName()), ComparisonIT::enableSynchronousReplication),
                        Engine.ROOT.resolve("build/containers/logs/hosts"))) {
            var docker = new ComposeCluster(engine);
            var lxc = new LxcCluster(engine);
            docker.up();
            lxc.up();
            Map<String, Deployment> clusters = Map.of("hosts", new Hosts(cleanup.lab()), "docker", docker, "lxc", lxc);
            Map<String, Object> about = new LinkedHashMap<>();
            about.put("processors", Runtime.getRuntime().availableProcessors());
            about.put("kernel", Commands.run("uname", "-r"));
            about.put("moosefs", MooseFs.selected().version().toString());
            about.put("docker", engine.run("docker version --format '{{.Server.Version}}'"));
            about.put("lxc", engine.run("lxc-start --version"));

            List<String> order = new ArrayList<>(PLATFORMS);
            for (int run = 1; run <= RUNS; run++) {
                for (String fault : FAULTS) {
                    for (String platform : order) {
                        trials.add(measure(run, fault, platform, clusters.get(platform)));
                    }
                }
                Collections.rotate(order, 1);
                save(about);
            }
        }
    }

    /** Writes the results so far, so that an interrupted comparison keeps its completed runs. */
    private void save(Map<String, Object> about) throws IOException {
        Path directory = Engine.ROOT.resolve("build/containers");
        var json = new TreeMap<>(Map.of("about", about, "trials", trials));
        Files.writeString(
                directory.resolve("containers.json"),
                JSON.std.with(JSON.Feature.PRETTY_PRINT_OUTPUT).asString(json) + "\n");
    }

    private static void enableSynchronousReplication(Lab lab) throws IOException {
        for (String node : Deployment.CANDIDATES) {
            Files.writeString(lab.host(node).etc("mfsha.cfg"), "SYNCHRONOUS = on\n", StandardOpenOption.APPEND);
        }
    }

    private static Map<String, Object> measure(int run, String fault, String platform, Deployment cluster)
            throws Exception {
        Map<String, Object> trial = new LinkedHashMap<>();
        trial.put("run", run);
        trial.put("fault", fault);
        trial.put("platform", platform);
        trial.put("load_average", Files.readString(Path.of("/proc/loadavg")).split(" ", 2)[0]);
        Deployment.Takeover takeover = fault.equals("host-loss") ? cluster.loseHost() : cluster.killMaster();
        trial.put("takeover_ms", takeover.millis());
        trial.put(
                "metadata_stall_ms",
                TimeUnit.NANOSECONDS.toMillis(takeover.metadata().stallNanos()));
        trial.put("data_stall_ms", TimeUnit.NANOSECONDS.toMillis(takeover.data().stallNanos()));
        trial.put("phase_micros", takeover.info().phaseMicros());
        return trial;
    }

    /** A lab, whose daemons have all privileges of root and no cgroups of their own. */
    private static final class Hosts extends Deployment {
        private final Lab lab;

        Hosts(Lab lab) {
            this.lab = lab;
        }

        @Override
        AgentClient agent(String node) throws IOException {
            return lab.agent(node);
        }

        @Override
        Path mount(int client) throws IOException, InterruptedException {
            return lab.mount("client" + client);
        }

        @Override
        List<HostProcess> processes(String node) throws IOException {
            return lab.processes(node, new ProcessSelector.Named("all"));
        }

        @Override
        void disconnect(String node) throws IOException, InterruptedException {
            lab.cut(node);
        }

        @Override
        void reset(String node) throws IOException, InterruptedException {
            lab.powerOff(node);
            lab.powerOn(node);
        }
    }
}
