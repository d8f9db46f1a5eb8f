package org.mfsha.lab.containers;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.mfsha.lab.system.Commands;
import org.mfsha.lab.system.HostProcess;
import org.mfsha.lab.system.ProcFs;

/**
 * A cluster whose nodes are containers. Its network, chunkservers and clients are those of the shipped compose file.
 */
abstract class ContainerCluster extends Deployment {
    final Engine engine;
    final String project;
    /** The first three numbers of all addresses. */
    final String network;

    ContainerCluster(Engine engine, String project, String network) {
        this.engine = engine;
        this.project = project;
        this.network = network;
    }

    /** Returns the start of a command that runs a program in the node's container. */
    abstract String execPrefix(String node);

    /** Returns the PID that the first process of the node's container has in the engine's system. */
    abstract String initPid(String node) throws IOException, InterruptedException;

    /** Freezes the container's cgroup. */
    abstract void pause(String node) throws IOException, InterruptedException;

    abstract void unpause(String node) throws IOException, InterruptedException;

    /** Shuts the container down cleanly. */
    abstract void stop(String node) throws IOException, InterruptedException;

    abstract void start(String node) throws IOException, InterruptedException;

    abstract String log(String node) throws IOException, InterruptedException;

    final String exec(String node, String command) throws IOException, InterruptedException {
        return engine.run(execPrefix(node) + command);
    }

    final Commands.Result doctor(String node) throws IOException, InterruptedException {
        return engine.attempt(execPrefix(node) + "mfsha doctor");
    }

    final String compose(String arguments) throws IOException, InterruptedException {
        return engine.run("MFSHA_NETWORK=" + network + " docker compose --progress quiet --project-name " + project
                + " --file /checkout/packaging/container/compose.yaml " + arguments);
    }

    final String virtualIp() {
        return network + ".100";
    }

    final String bridge() throws IOException, InterruptedException {
        return "br-" + engine.run("docker network inspect --format '{{slice .Id 0 12}}' " + project + "_default");
    }

    final String dockerPid(String container) throws IOException, InterruptedException {
        return engine.run("docker inspect --format '{{.State.Pid}}' " + container);
    }

    /** Runs {@code ip} in the network namespace of a process of the engine's system. */
    final String ip(String pid, String arguments) throws IOException, InterruptedException {
        return engine.run("nsenter --target " + pid + " --net ip " + arguments);
    }

    final String clientPid(int client) throws IOException, InterruptedException {
        return dockerPid(project + "-client-" + client);
    }

    @Override
    final Path mount(int client) throws IOException, InterruptedException {
        return engine.file("/proc/" + clientPid(client) + "/root/mnt/mfs");
    }

    @Override
    final List<HostProcess> processes(String node) throws IOException, InterruptedException {
        Path link = engine.file("/proc/" + initPid(node) + "/ns/net");
        Optional<String> namespace = Optional.of(Files.readSymbolicLink(link).toString());
        return ProcFs.pids().stream()
                .filter(pid -> ProcFs.link(pid, "ns/net").equals(namespace))
                .flatMap(pid -> HostProcess.read(pid).stream())
                .toList();
    }

    @Override
    final void disconnect(String node) throws IOException, InterruptedException {
        ip(initPid(node), "link set eth0 down");
    }

    /** Saves the candidates' logs in {@code build/containers/logs} for diagnosing failures. */
    final void saveLogs() throws IOException, InterruptedException {
        Path directory = Files.createDirectories(Engine.ROOT.resolve("build/containers/logs"));
        for (String node : CANDIDATES) {
            Files.writeString(directory.resolve(project + "-" + node + ".log"), log(node));
        }
    }
}
