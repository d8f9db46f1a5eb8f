package org.mfsha.lab.containers;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeoutException;
import org.mfsha.lab.control.AgentClient;
import org.mfsha.lab.system.Await;

/** A cluster whose nodes are unprivileged LXC containers with systemd, set up with the commands of the user guide. */
final class LxcCluster extends ContainerCluster {
    private static final List<String> NODES = List.of("m1", "m2", "w1");
    private static final List<Integer> HOSTS = List.of(11, 12, 21);

    LxcCluster(Engine engine) {
        super(engine, "lxc", "10.77.1");
    }

    void up() throws IOException, InterruptedException, TimeoutException {
        compose("create cs1"); // Creates the network. The Docker containers of the nodes are never started.
        for (String node : NODES) {
            engine.run("/checkout/%screate-lxc %s %s %s %d"
                    .formatted(Engine.SCRIPTS, node, bridge(), network, HOSTS.get(NODES.indexOf(node))));
            start(node);
            Await.until(
                    "systemd to start on " + node,
                    TIMEOUT,
                    () -> engine.attempt(execPrefix(node) + "systemctl is-system-running")
                            .output()
                            .matches("running|degraded")); // An unprivileged container cannot mount debugfs.
            exec(node, "sh -c 'dpkg --install /root/mfsha_*.deb'");
        }
        for (String node : CANDIDATES) {
            exec(node, "sh -c 'cd /usr/share/doc/moosefs-master/examples; cp mfsmaster.cfg mfsexports.cfg /etc/mfs'");
        }
        exec(
                "m1",
                "mfsha init --yes --candidate m2@%1$s.12 --witness w1@%1$s.21 --set SYNCHRONOUS=on".formatted(network));
        for (String node : List.of("m2", "w1")) {
            exec("m1", "mfsha invite | " + execPrefix(node) + "mfsha join");
        }
        for (String node : NODES) {
            exec(node, "systemctl enable --now mfsha");
        }
        awaitSteadyState();
        compose("up --wait --no-deps --scale client=2 cs1 cs2 client");
    }

    @Override
    AgentClient agent(String node) {
        return new AgentClient(engine.file("/var/lib/lxc/" + node + "/rootfs/root/control.sock"));
    }

    @Override
    String execPrefix(String node) {
        return "lxc-attach " + node + " -- ";
    }

    @Override
    String initPid(String node) throws IOException, InterruptedException {
        return engine.run("lxc-info --pid --no-humanize " + node);
    }

    @Override
    void pause(String node) throws IOException, InterruptedException {
        engine.run("lxc-freeze " + node);
    }

    @Override
    void unpause(String node) throws IOException, InterruptedException {
        engine.run("lxc-unfreeze " + node);
    }

    @Override
    void stop(String node) throws IOException, InterruptedException {
        engine.run("lxc-stop --nokill " + node);
    }

    /** First deletes the old veth pair, if it still exists: the kernel frees a network namespace asynchronously. */
    @Override
    void start(String node) throws IOException, InterruptedException {
        engine.run("ip link delete lxc-" + node + " 2>/dev/null || true; lxc-start " + node);
    }

    @Override
    void reset(String node) throws IOException, InterruptedException {
        engine.run("lxc-stop --kill " + node);
        start(node);
    }

    @Override
    String log(String node) throws IOException, InterruptedException {
        return engine.attempt(execPrefix(node) + "journalctl --output short-precise --unit mfsha")
                .output();
    }
}
