package org.mfsha.lab;

import java.io.IOException;
import java.net.InetSocketAddress;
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
import org.mfsha.moosefs.wire.MasterProbe;

/** Starts the daemons of a host that are not already running, and waits until they are ready. */
final class Daemons {
    private static final Duration START_TIMEOUT = Duration.ofSeconds(30);

    private final LabSpec spec;

    Daemons(LabSpec spec) {
        this.spec = spec;
    }

    /** Tests whether a daemon has finished starting. */
    private interface StartupProbe {
        boolean isReady(long pid) throws IOException;
    }

    /** Starts the daemons that the kind of the host requires. */
    void start(Host host) throws IOException, InterruptedException {
        prepare(host);
        launch(host);
    }

    /** Performs the slow first part of {@link #start}. */
    void prepare(Host host) throws IOException, InterruptedException {
        new Power(spec).boot(host);
        if (spec.files() > 0
                && host.kind() == spec.kindWithChunks()
                && host.processes(new ProcessSelector.Named("mfschunkserver")).isEmpty()) {
            ChunkserverDisk.of(spec, host).writeIndex(host.moosefs().version().major());
        }
    }

    /** Performs the rest of {@link #start}, after {@link #prepare}. */
    void launch(Host host) throws IOException, InterruptedException {
        switch (host.kind()) {
            case CANDIDATE, WITNESS -> {
                if (!spec.bare()) {
                    startAgent(host);
                } else if (host.name().equals(HostKind.CANDIDATE.hostName(1))) {
                    startBareMaster(host);
                }
                if (Files.exists(host.directory().resolve(HostFiles.INSTALLED_CHUNKSERVER))) {
                    for (ChunkserverInstance instance : ChunkserverInstance.on(host)) {
                        startInstalled(instance);
                    }
                }
            }
            case CHUNKSERVER -> startChunkserver(host);
            case METALOGGER -> startMooseFsDaemon(host, List.of(), "mfsmetalogger", _ -> true);
            case CLIENT -> mount(host);
        }
    }

    private void startUnlessRunning(
            Host host, ProcessSelector selector, StartupProbe probe, String log, String... command)
            throws IOException, InterruptedException {
        if (host.processes(selector).isEmpty()) {
            awaitReady(host, host.start(log, command), log, probe);
        }
    }

    private void startAgent(Host host) throws IOException, InterruptedException {
        String configuration = host.etc("mfsha.cfg").toString();
        startUnlessRunning(
                host,
                ProcessSelector.AGENT,
                _ -> true,
                "agent",
                Power.withBootId(host, spec.agentProgram().toString(), "run", "-c", configuration)
                        .toArray(String[]::new));
    }

    void startBareMaster(Host host) throws IOException, InterruptedException {
        new LabNetwork(spec.name()).addVirtualIp(host);
        boolean clean = Files.exists(host.var("mfs").resolve("metadata.mfs"));
        startUnlessRunning(
                host,
                ProcessSelector.MFSMASTER,
                pid -> host.namespace().contains(pid)
                        && HostProcess.isListening(pid, spec.ports().clients()),
                "mfsmaster",
                spec.masterProgram(host).toString(),
                "-f",
                clean ? "-u" : "-a",
                "-c",
                host.etc("mfsmaster.cfg").toString());
        // A client that waits for a locked chunk in the first second would crash mfsmaster, and nothing restarts it.
        var clients = new InetSocketAddress(LabNetwork.VIRTUAL_IP, spec.ports().clients());
        host.namespace().call(() -> MasterProbe.initialize(clients));
    }

    void startChunkserver(Host host) throws IOException, InterruptedException {
        startMooseFsDaemon(
                host,
                SlowPeers.launcher(spec, host),
                "mfschunkserver",
                pid -> host.namespace().contains(pid)
                        && HostProcess.isConnected(pid, spec.ports().chunkservers()));
    }

    /** Does not wait for a connection, because there may be no master. */
    private void startInstalled(ChunkserverInstance instance) throws IOException, InterruptedException {
        Host host = instance.host();
        String[] command =
                daemonCommand(host, SlowPeers.launcher(spec, host), "mfschunkserver", instance.configuration());
        startUnlessRunning(
                host, instance.process(), host.namespace()::contains, instance.name("mfschunkserver"), command);
    }

    private void startMooseFsDaemon(Host host, List<String> launcher, String program, StartupProbe probe)
            throws IOException, InterruptedException {
        String[] command = daemonCommand(host, launcher, program, host.etc(program + ".cfg"));
        startUnlessRunning(host, new ProcessSelector.Named(program), probe, program, command);
    }

    private static String[] daemonCommand(Host host, List<String> launcher, String program, Path configuration) {
        List<String> command = new ArrayList<>(launcher);
        command.addAll(List.of(host.moosefs().program(program).toString(), "-f", "-c", configuration.toString()));
        return command.toArray(String[]::new);
    }

    void mount(Host host) throws IOException, InterruptedException {
        if (Mounts.isMountPoint(host.mountPoint())) {
            if (!host.processes(new ProcessSelector.Named("mfsmount")).isEmpty()) {
                return;
            }
            Mounts.detach(host.mountPoint());
        }
        mount(host, host.mountPoint(), List.of(), List.of());
    }

    /**
     * Starts an mfsmount on the host and waits until the directory is mounted.
     *
     * @param launcher the words that precede the program in its command
     */
    void mount(Host host, Path directory, List<String> launcher, List<String> options)
            throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(launcher);
        command.addAll(List.of(host.moosefs().program("mfsmount").toString(), directory.toString()));
        Path master = host.etc(HostFiles.MOUNT_HOST);
        command.addAll(
                List.of("-f", "-H", Files.exists(master) ? Files.readString(master) : LabNetwork.VIRTUAL_IP, "-P"));
        command.add(Integer.toString(spec.ports().clients()));
        command.addAll(options);
        Path password = host.etc(HostFiles.MOUNT_PASSWORD);
        if (Files.exists(password)) {
            command.addAll(List.of("-o", "mfspassword=" + Files.readString(password)));
        }
        long pid = host.start("mfsmount", command.toArray(String[]::new));
        awaitReady(host, pid, "mfsmount", _ -> Mounts.isMountPoint(directory));
    }

    private void awaitReady(Host host, long pid, String program, StartupProbe probe)
            throws IOException, InterruptedException {
        boolean ready;
        try {
            ready = Await.value(program + " on " + host.name(), spec.scaled(START_TIMEOUT), () -> {
                if (probe.isReady(pid)) {
                    return Optional.of(true);
                }
                return HostProcess.read(pid).isPresent() ? Optional.empty() : Optional.of(false);
            });
        } catch (TimeoutException timeout) {
            throw new LabException(failureMessage(host, program, "did not become ready in time"), timeout);
        }
        if (!ready) {
            throw new LabException(failureMessage(host, program, "exited during startup"));
        }
    }

    private static String failureMessage(Host host, String program, String problem) throws IOException {
        List<String> tail = Host.tail(host.logDirectory().resolve(program + ".log"), 10);
        return program + " on " + host.name() + " " + problem + "; its log ends with:\n" + String.join("\n", tail);
    }
}
