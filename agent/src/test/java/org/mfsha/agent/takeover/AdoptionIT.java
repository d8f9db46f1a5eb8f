package org.mfsha.agent.takeover;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.mfsha.agent.cluster.KnownConnections;
import org.mfsha.agent.leader.sync.SyncReplication;
import org.mfsha.agent.master.standby.PrivateHost;
import org.mfsha.agent.master.standby.Standby;
import org.mfsha.agent.standby.stream.ReplicationSource;
import org.mfsha.agent.vip.MasterEndpoint;
import org.mfsha.agent.vip.MasterListeners;
import org.mfsha.agent.vip.VirtualIp;
import org.mfsha.core.NodeId;
import org.mfsha.core.history.EpochRecord;
import org.mfsha.core.history.Lineage;
import org.mfsha.core.replica.SynchronousStandbys.Mode;
import org.mfsha.linux.BootClock;
import org.mfsha.linux.net.InterfaceAddresses;
import org.mfsha.moosefs.config.MasterPorts;
import org.mfsha.moosefs.files.ReplicaDirAssembler;
import org.mfsha.moosefs.files.ReplicaDirSource;
import org.mfsha.moosefs.takeover.ids.LostTail;
import org.mfsha.moosefs.wire.CheckpointDownload;
import org.mfsha.moosefs.wire.MasterProbe;
import org.mfsha.moosefs.wire.MetaloggerClient;
import org.mfsha.moosefs.wire.MetaloggerEvent;
import org.mfsha.node.installation.MasterProcess;

/** Tests adoption with a real unmanaged mfsmaster and a standby that replicates from it on the same host. */
@Tag("moosefs")
final class AdoptionIT {
    private static final Duration TIMEOUT = Duration.ofSeconds(10);
    private static final Lineage FIRST =
            new Lineage(List.of(new EpochRecord(1, new NodeId("a"), 1, EpochRecord.Reason.FIRST_START)));

    private final List<AutoCloseable> opened = new ArrayList<>();
    private PrivateHost host;
    private MasterProcess unmanaged;
    private Standby standby;
    private CallerThreadSource source;
    private VirtualIp virtualIp;

    @BeforeEach
    void startStandbyOfUnmanagedMaster() throws Exception {
        host = new PrivateHost();
        host.run(() -> {
            Path directory = host.store().runDirectory().resolve("old");
            host.startUnmanagedMaster(directory);
            unmanaged = MasterProcess.find(directory).orElseThrow();
            virtualIp = open(VirtualIp.open(List.of(host.virtualIp()), MasterPorts.DEFAULT, new KnownConnections()));
            var metaloggers = new InetSocketAddress(InetAddress.getLoopbackAddress(), 9419);
            Path download = Files.createDirectories(host.store().runDirectory().resolve("download"));
            assertThat(CheckpointDownload.into(download, metaloggers, TIMEOUT))
                    .isInstanceOf(CheckpointDownload.Result.Complete.class);
            standby = open(Standby.load(
                    ReplicaDirAssembler.assemble(
                            ReplicaDirSource.scan(download), host.store().nextReplicaDir(), OptionalLong.empty()),
                    Lineage.EMPTY,
                    host.store(),
                    host.launcherForAdoption(),
                    _ -> {}));
            source = open(new CallerThreadSource(metaloggers, standby));
        });
    }

    @AfterEach
    void tearDown() throws Exception {
        host.run(() -> {
            for (AutoCloseable resource : opened.reversed()) {
                resource.close();
            }
        });
        host.close();
    }

    @Test
    void standbyReplacesUnmanagedMasterWithoutRemovingVirtualIp() throws Exception {
        assertStandbyReplacesUnmanagedMaster();
    }

    private void assertStandbyReplacesUnmanagedMaster() throws Exception {
        host.run(() -> {
            adopt(lease());
            assertThat(hasVirtualIp()).isTrue();

            SyncReplication.prepareTakeover(Mode.OFF, standby.master().interposer());
            open(Promotions.complete(new StandbyPromotion(virtualIp, TIMEOUT, LostTail.NONE)
                    .prepare(standby, FIRST, new Lease(lease()), host.store().leaderLog(1), new PhaseTimer())));
            virtualIp.announcements().stopAnnouncing();

            unmanaged.awaitExit(TIMEOUT);
            assertServes(MasterPorts.DEFAULT.clients());
            assertThat(hasVirtualIp()).isTrue();
        });
    }

    @Test
    void waitsForExitOfUnmanagedMasterIfKernelCannotCloseItsSockets() throws Exception {
        MasterListeners real = virtualIp.listeners();
        InvocationHandler withoutSockDestroy = (_, method, arguments) -> {
            if (method.getName().equals("freePorts")) {
                throw new IOException("the kernel lacks CONFIG_INET_DIAG_DESTROY");
            }
            return method.invoke(real, arguments);
        };
        replaceParts(virtualIp.endpoint(), (MasterListeners) Proxy.newProxyInstance(
                MasterListeners.class.getClassLoader(), new Class<?>[] {MasterListeners.class}, withoutSockDestroy));

        assertStandbyReplacesUnmanagedMaster();
    }

    @Test
    void unmanagedMasterKeepsServingIfLeaseHasExpired() throws Exception {
        host.run(() -> {
            assertThatThrownBy(() -> adopt(BootClock.nanos() - 1))
                    .isInstanceOf(IOException.class)
                    .hasMessageContaining("the lease of this node has expired");

            assertThat(unmanaged.isAlive()).isTrue();
            assertServes(9421);
        });
    }

    @Test
    void unmanagedMasterKeepsServingIfItListensOnOtherPortsThanConfigured() throws Exception {
        replaceParts(
                new MasterEndpoint(virtualIp.endpoint().address(), new MasterPorts(9419, 9420, 9521)),
                virtualIp.listeners());

        host.run(() -> {
            assertThatThrownBy(() -> adopt(lease()))
                    .hasMessageContainingAll("the ports [9419, 9420, 9421]", "MATOCL_LISTEN_PORT = 9521");
            assertServes(9421);
        });
    }

    @Test
    void readsLastEntriesFromChangelogIfUnmanagedMasterHasExited() throws Exception {
        host.run(() -> {
            source.drain(BootClock.nanos() + TIMEOUT.toNanos());
            long next = standby.nextVersion();
            unmanaged.prepareKill();
            unmanaged.kill();
            unmanaged.awaitExit(TIMEOUT);
            Files.writeString(
                    unmanaged.directory().resolve("changelog.0.mfs"),
                    next + ": 1700000000|ACCESS(1)\n",
                    StandardOpenOption.APPEND);

            adopt(lease());

            assertThat(standby.nextVersion()).isEqualTo(next + 1);
        });
    }

    private void adopt(long leaseUntilNanos) throws IOException, InterruptedException {
        new Adoption(unmanaged, source, virtualIp, new KnownConnections())
                .run(standby, 1, () -> leaseUntilNanos, new PhaseTimer());
    }

    private void assertServes(int port) throws IOException {
        var clients = new InetSocketAddress(host.virtualIp().address(), port);
        try (MasterProbe probe = MasterProbe.connect(clients, TIMEOUT)) {
            assertThat(probe.version().toString()).isNotEmpty();
        }
    }

    private void replaceParts(MasterEndpoint endpoint, MasterListeners listeners) {
        virtualIp = new VirtualIp(
                endpoint,
                listeners,
                virtualIp.connections(),
                virtualIp.firewall(),
                virtualIp.announcements(),
                virtualIp.links(),
                virtualIp.standbyPorts(),
                virtualIp.sourceAddress(),
                virtualIp.cleanup());
    }

    private boolean hasVirtualIp() throws IOException {
        return InterfaceAddresses.has(
                host.virtualIp().interfaceName(), host.virtualIp().address());
    }

    private <T extends AutoCloseable> T open(T resource) {
        opened.add(resource);
        return resource;
    }

    private static long lease() {
        return BootClock.nanos() + Duration.ofSeconds(20).toNanos();
    }

    private record Lease(long expiryNanos) implements StandbyPromotion.Lease {
        @Override
        public void onGuardArmed() {
            // The lease is never renewed.
        }
    }

    /**
     * Reads entries on the calling thread, because the threads of the agent's changelog stream would run outside the
     * host's namespace.
     */
    private static final class CallerThreadSource implements ReplicationSource {
        private final Standby standby;
        private final MetaloggerClient client;

        private CallerThreadSource(InetSocketAddress master, Standby standby) throws IOException {
            this.standby = standby;
            this.client = MetaloggerClient.connect(master);
            client.registerResume(standby.nextVersion());
        }

        @Override
        public long drain(long deadlineNanos) throws IOException {
            long barrier = client.barrier();
            while (true) {
                switch (client.next(Duration.ofNanos(deadlineNanos - BootClock.nanos()))
                        .orElseThrow(() -> new IOException("timed out waiting for the barrier"))) {
                    case MetaloggerEvent.NewEntry newEntry -> standby.append(newEntry.entry());
                    case MetaloggerEvent.Barrier(long id)
                    when id == barrier -> {
                        return standby.nextVersion();
                    }
                    default -> {}
                }
            }
        }

        @Override
        public void close() {
            try {
                client.close();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }
}
