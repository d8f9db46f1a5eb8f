package org.mfsha.lab;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeoutException;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.HostProcess;
import org.mfsha.lab.system.Mounts;

/** Starts on each host what belongs there, unless it runs already, and waits until it is up. */
final class Daemons {
    private static final Duration START_LIMIT = Duration.ofSeconds(30);

    private final LabSpec spec;

    Daemons(LabSpec spec) {
        this.spec = spec;
    }

    /** What a daemon looks like that has started. */
    private interface Up {
        boolean holds(long pid) throws IOException;
    }

    /** Starts what belongs on the host. */
    void start(Host host) throws IOException, InterruptedException {
        switch (host.kind()) {
            case CANDIDATE, WITNESS -> {
                if (!spec.bare()) {
                    agent(host);
                } else if (host.name().equals(HostKind.CANDIDATE.hostName(1))) {
                    bareMaster(host);
                }
            }
            case CHUNKSERVER -> chunkserver(host);
            case METALOGGER -> moosefs(host, "mfsmetalogger", _ -> true);
            case CLIENT -> mount(host);
        }
    }

    private void unlessRuns(Host host, ProcessSelector selector, Up up, String log, String... command)
            throws IOException, InterruptedException {
        if (host.processes(selector).isEmpty()) {
            awaitUp(host, host.start(log, command), log, up);
        }
    }

    private void agent(Host host) throws IOException, InterruptedException {
        String configuration = host.etc("mfsha.cfg").toString();
        unlessRuns(
                host,
                ProcessSelector.AGENT,
                _ -> true,
                "agent",
                spec.agentProgram().toString(),
                "run",
                "-c",
                configuration);
    }

    private void bareMaster(Host host) throws IOException, InterruptedException {
        new LabNetwork(spec.name()).addSharedAddress(host);
        boolean clean = Files.exists(host.var("mfs").resolve("metadata.mfs"));
        unlessRuns(
                host,
                ProcessSelector.MFSMASTER,
                pid -> HostProcess.isListening(pid, spec.ports().clients()),
                "mfsmaster",
                spec.masterProgram(host).toString(),
                "-f",
                clean ? "-u" : "-a",
                "-c",
                host.etc("mfsmaster.cfg").toString());
    }

    private void chunkserver(Host host) throws IOException, InterruptedException {
        String program = "mfschunkserver";
        if (spec.files() > 0
                && host.processes(new ProcessSelector.Named(program)).isEmpty()) {
            ChunkserverDisk.of(spec, host).writeIndex(host.moosefs().version().major());
        }
        moosefs(host, program, pid -> HostProcess.isConnected(pid, spec.ports().chunkservers()));
    }

    private void moosefs(Host host, String program, Up up) throws IOException, InterruptedException {
        String path = host.moosefs().program(program).toString();
        String configuration = host.etc(program + ".cfg").toString();
        unlessRuns(host, new ProcessSelector.Named(program), up, program, path, "-f", "-c", configuration);
    }

    private void mount(Host host) throws IOException, InterruptedException {
        if (Mounts.isMountPoint(host.mountPoint())) {
            if (!host.processes(new ProcessSelector.Named("mfsmount")).isEmpty()) {
                return;
            }
            Mounts.detach(host.mountPoint());
        }
        mount(host, host.mountPoint());
    }

    /** Starts an mfsmount on the host and waits until the directory is mounted. */
    void mount(Host host, Path directory) throws IOException, InterruptedException {
        List<String> command =
                new ArrayList<>(List.of(host.moosefs().program("mfsmount").toString(), directory.toString()));
        command.addAll(List.of("-f", "-H", LabNetwork.SHARED_ADDRESS, "-P"));
        command.add(Integer.toString(spec.ports().clients()));
        Path password = host.etc(HostFiles.MOUNT_PASSWORD);
        if (Files.exists(password)) {
            command.addAll(List.of("-o", "mfspassword=" + Files.readString(password)));
        }
        long pid = host.start("mfsmount", command.toArray(String[]::new));
        awaitUp(host, pid, "mfsmount", _ -> Mounts.isMountPoint(directory));
    }

    private void awaitUp(Host host, long pid, String program, Up up) throws IOException, InterruptedException {
        boolean ready;
        try {
            ready = Await.value(program + " on " + host.name(), spec.scaled(START_LIMIT), () -> {
                if (up.holds(pid)) {
                    return Optional.of(true);
                }
                return HostProcess.look(pid).isPresent() ? Optional.empty() : Optional.of(false);
            });
        } catch (TimeoutException late) {
            throw new LabException(failure(host, program, "is not up in time"), late);
        }
        if (!ready) {
            throw new LabException(failure(host, program, "ended early"));
        }
    }

    private static String failure(Host host, String program, String what) throws IOException {
        List<String> tail = Host.tail(host.logDirectory().resolve(program + ".log"), 10);
        return program + " on " + host.name() + " " + what + "; its log ends with:\n" + String.join("\n", tail);
    }
}
