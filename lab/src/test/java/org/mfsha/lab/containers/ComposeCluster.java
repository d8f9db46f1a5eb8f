package org.mfsha.lab.containers;

import java.io.IOException;
import org.mfsha.lab.control.AgentClient;

/** The trial cluster of {@code packaging/container/compose.yaml} in Docker, with a second client. */
final class ComposeCluster extends ContainerCluster {
    ComposeCluster(Engine engine) {
        super(engine, "docker", "10.77.0");
    }

    /** Starts all containers and waits until their health checks pass. */
    void up() throws IOException, InterruptedException {
        compose("up --wait --scale client=2");
    }

    String container(String node) {
        return project + "-" + node + "-1";
    }

    /** Runs a docker command whose last argument is the node's container. */
    String docker(String command, String node) throws IOException, InterruptedException {
        return engine.run("docker " + command + " " + container(node));
    }

    @Override
    AgentClient agent(String node) {
        return new AgentClient(
                engine.file("/var/lib/docker/volumes/" + project + "_" + node + "-data/_data/control.sock"));
    }

    @Override
    String execPrefix(String node) {
        return "docker exec --interactive " + container(node) + " ";
    }

    @Override
    String initPid(String node) throws IOException, InterruptedException {
        return dockerPid(container(node));
    }

    @Override
    void pause(String node) throws IOException, InterruptedException {
        docker("pause", node);
    }

    @Override
    void unpause(String node) throws IOException, InterruptedException {
        docker("unpause", node);
    }

    @Override
    void stop(String node) throws IOException, InterruptedException {
        docker("stop", node);
    }

    @Override
    void start(String node) throws IOException, InterruptedException {
        docker("start", node);
    }

    @Override
    void reset(String node) throws IOException, InterruptedException {
        docker("kill", node);
        start(node);
    }

    @Override
    String log(String node) throws IOException, InterruptedException {
        return engine.attempt("docker logs " + container(node)).output();
    }
}
