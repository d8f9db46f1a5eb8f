package org.mfsha.lab.containers;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.mfsha.lab.system.HostProcess;
import org.mfsha.lab.system.Signals;

/** Tests the Debian package in unprivileged LXC containers. */
final class LxcIT extends ContainerScenarios<LxcCluster> {
    @Override
    void startCluster() throws Exception {
        cluster = new LxcCluster(engine);
        cluster.up();
    }

    @Test
    void rootOfContainerIsNotRootOfHost() throws Exception {
        assertThat(cluster.exec("m1", "cat /proc/self/uid_map")).matches("0 +100000 +65536");
    }

    /** In a user namespace, the kernel applies stricter rules to the signal that kills mfsmaster. */
    @Test
    void mfsmasterDiesWithItsGuard() throws Exception {
        String leader = cluster.awaitSteadyState().node();
        var supervisors = cluster.pids(leader, "java", "mfsha-guard");
        var guard = cluster.pids(leader, "mfsha-guard");
        long master = cluster.pids(leader, "mfsmaster").getFirst();

        cluster.takeOver(
                _ -> {
                    Signals.STOP.send(supervisors); // Keeps the agent, and systemd, from killing mfsmaster.
                    Signals.KILL.send(guard);
                },
                _ -> {
                    assertThat(HostProcess.read(master).filter(process -> process.state() != 'Z'))
                            .isEmpty();
                    Signals.KILL.send(supervisors);
                });
    }
}
