package org.mfsha.agent.takeover;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.UncheckedIOException;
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
import org.mfsha.agent.address.KnownConnections;
import org.mfsha.agent.address.SharedAddress;
import org.mfsha.agent.master.ForeignMaster;
import org.mfsha.agent.standby.PrivateHost;
import org.mfsha.agent.standby.Standby;
import org.mfsha.core.NodeId;
import org.mfsha.core.history.EpochRecord;
import org.mfsha.core.history.Lineage;
import org.mfsha.linux.BootClock;
import org.mfsha.linux.net.InterfaceAddresses;
import org.mfsha.moosefs.config.MasterPorts;
import org.mfsha.moosefs.files.ImageAssembler;
import org.mfsha.moosefs.files.ImageSource;
import org.mfsha.moosefs.wire.BaseDownload;
import org.mfsha.moosefs.wire.MasterProbe;
import org.mfsha.moosefs.wire.MetaloggerClient;
import org.mfsha.moosefs.wire.MetaloggerEvent;

/** A real mfsmaster that somebody else started, and a standby that follows it on the same host. */
@Tag("moosefs")
final class AdoptionTest {
    private static final Duration LIMIT = Duration.ofSeconds(10);
    private static final Lineage FIRST =
            new Lineage(List.of(new EpochRecord(1, new NodeId("a"), 1, EpochRecord.Reason.FIRST_START)));

    private final List<AutoCloseable> opened = new ArrayList<>();
    private PrivateHost host;
    private ForeignMaster old;
    private Standby standby;
    private OwnThreadsChanges changes;
    private SharedAddress address;

    @BeforeEach
    void followAnOldMaster() throws Exception {
        host = new PrivateHost();
        host.run(() -> {
            Path directory = host.store().run().resolve("old");
            host.serveWithoutMfsha(directory);
            old = ForeignMaster.in(directory).orElseThrow();
            address = open(SharedAddress.open(host.address(), MasterPorts.USUAL, new KnownConnections()));
            var metaloggers = new InetSocketAddress(InetAddress.getLoopbackAddress(), 9419);
            Path download = Files.createDirectories(host.store().run().resolve("download"));
            assertThat(BaseDownload.into(download, metaloggers, LIMIT))
                    .isInstanceOf(BaseDownload.Result.Complete.class);
            standby = open(Standby.prime(
                    ImageAssembler.assemble(
                            ImageSource.scan(download), host.store().freshImageDirectory(), OptionalLong.empty()),
                    Lineage.EMPTY,
                    host.store(),
                    host.launcherBesideAnOldMaster()));
            changes = open(new OwnThreadsChanges(metaloggers, standby));
        });
    }

    @AfterEach
    void endEverything() throws Exception {
        host.run(() -> {
            for (AutoCloseable one : opened.reversed()) {
                one.close();
            }
        });
        host.close();
    }

    @Test
    void theStandbyServesInItsPlaceAndTheAddressNeverMoves() throws Exception {
        host.run(() -> {
            relieve(lease());
            assertThat(hasAddress()).isTrue();

            open(new Takeover(address, LIMIT, true)
                    .run(standby, FIRST, new Lease(lease()), host.store().journal(1), false, new Phases())
                    .journal());
            address.hush();

            old.awaitEnd(LIMIT);
            assertServes();
            assertThat(hasAddress()).isTrue();
        });
    }

    @Test
    void withoutALeaseItServesOnAsIfNothingHadHappened() throws Exception {
        host.run(() -> {
            assertThatThrownBy(() -> relieve(BootClock.nanos() - 1))
                    .isInstanceOf(IOException.class)
                    .hasMessageContaining("does not lead");

            assertThat(old.isAlive()).isTrue();
            assertServes();
        });
    }

    @Test
    void whatItWroteBeforeItEndedByItselfIsRead() throws Exception {
        host.run(() -> {
            changes.drain(BootClock.nanos() + LIMIT.toNanos());
            long next = standby.nextVersion();
            old.aim();
            old.kill();
            old.awaitEnd(LIMIT);
            Files.writeString(
                    old.directory().resolve("changelog.0.mfs"),
                    next + ": 1700000000|ACCESS(1)\n",
                    StandardOpenOption.APPEND);

            relieve(lease());

            assertThat(standby.nextVersion()).isEqualTo(next + 1);
        });
    }

    private void relieve(long leaseUntilNanos) throws IOException, InterruptedException {
        new Adoption(old, changes, address, new KnownConnections())
                .run(standby, 1, () -> leaseUntilNanos, new Phases());
    }

    private void assertServes() throws IOException {
        var clients = new InetSocketAddress(host.address().address(), 9421);
        try (MasterProbe probe = MasterProbe.connect(clients, LIMIT)) {
            assertThat(probe.version().toString()).isNotEmpty();
        }
    }

    private boolean hasAddress() throws IOException {
        return InterfaceAddresses.has(
                host.address().interfaceName(), host.address().address());
    }

    private <T extends AutoCloseable> T open(T one) {
        opened.add(one);
        return one;
    }

    private static long lease() {
        return BootClock.nanos() + Duration.ofSeconds(20).toNanos();
    }

    private record Lease(long latestNanos) implements Takeover.Lease {
        @Override
        public void armed() {
            // Nobody renews it.
        }
    }

    /** Reads when it is asked: an agent's stream has threads that would not be in the host's namespace. */
    private static final class OwnThreadsChanges implements Adoption.Changes {
        private final Standby standby;
        private final MetaloggerClient client;

        private OwnThreadsChanges(InetSocketAddress master, Standby standby) throws IOException {
            this.standby = standby;
            this.client = MetaloggerClient.connect(master);
            client.registerResume(standby.nextVersion());
        }

        @Override
        public long drain(long deadlineNanos) throws IOException {
            long barrier = client.barrier();
            while (true) {
                switch (client.next(Duration.ofNanos(deadlineNanos - BootClock.nanos()))
                        .orElseThrow(() -> new IOException("no barrier"))) {
                    case MetaloggerEvent.Change change -> standby.append(change.line());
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
