package org.mfsha.lab.shortpause;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.mfsha.lab.Host;
import org.mfsha.lab.LockingService;
import org.mfsha.lab.SmallSite;
import org.mfsha.lab.fixture.Cluster;
import org.mfsha.lab.fixture.SharedClusterTests;
import org.mfsha.lab.system.Commands;
import org.mfsha.lab.system.Mounts;

/** Base class for tests of services that lock their files. It runs three hosts with all roles, and two clients. */
abstract class LockedFilesTests extends SharedClusterTests {
    final List<LockingService.Running> running = new ArrayList<>();

    /** The name of the current test's directory. */
    String name = "";

    @Override
    protected Cluster startCluster() throws Exception {
        return Cluster.start(
                Cluster.spec().withHosts(3, 0, 0, 2), prepared -> SmallSite.installChunkservers(prepared.lab(), 1));
    }

    @BeforeEach
    void createDirectory() throws Exception {
        cluster.lab().powerOn("client2");
        cluster.lab().awaitChunkserverDisks(Cluster.TIMEOUT);
        name = UUID.randomUUID().toString();
        Files.createDirectory(mounted("client1"));
    }

    @AfterEach
    void stopServices() throws Exception {
        for (Host host : cluster.lab().hosts()) {
            cluster.on(host.name(), "nft", "delete", "table", "ip", "fault");
        }
        for (LockingService.Running service : running) {
            service.stop();
        }
        running.clear();
    }

    /** Mounts the file system on a host unless it is mounted, and returns the test's directory there. */
    Path mounted(String host) throws Exception {
        return cluster.lab().mount(host).resolve(name);
    }

    String address(String host) throws Exception {
        return cluster.lab().host(host).address();
    }

    /** Fails unless each service gets its lock at the first attempt. */
    void startServices(String host, LockingService... services) throws Exception {
        Host target = cluster.lab().host(host);
        for (LockingService service : services) {
            running.add(service.tryStart(target, mounted(host))
                    .orElseThrow(() -> new AssertionError(service + " did not get its lock on " + host)));
        }
        if (target.hasAgent()) {
            LockingService.awaitRecorded(target, target.mountPoint());
        }
    }

    void assertLocked(LockingService... services) throws Exception {
        for (LockingService service : services) {
            assertThat(service.tryStart(cluster.lab().host("client1"), mounted("client1")))
                    .as("a second instance of " + service)
                    .isEmpty();
        }
    }

    /** Runs the command on a node other than the host, and fails unless it succeeds. */
    Commands.Result evict(String host, String... options) throws Exception {
        String[] arguments = Stream.concat(Stream.of("evict", host, "--yes"), Stream.of(options))
                .toArray(String[]::new);
        Commands.Result result = cluster.mfsha(host.equals(standby) ? leader : standby, arguments);
        assertThat(result.exit()).as(result.output()).isZero();
        return result;
    }

    /** Boots hosts, and returns when {@code mfsha-online.service} would let their services start. */
    void boot(String... hosts) throws Exception {
        for (String host : hosts) {
            Mounts.detach(cluster.lab().host(host).mountPoint());
            cluster.lab().powerOn(host);
        }
        for (String host : hosts) {
            assertThat(cluster.mfsha(host, "status", "--wait")).returns(0, Commands.Result::exit);
        }
    }
}
