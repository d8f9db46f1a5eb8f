package org.mfsha.agent.takeover;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.mfsha.agent.address.KnownConnections;
import org.mfsha.agent.address.SharedAddress;
import org.mfsha.agent.standby.PrivateHost;
import org.mfsha.agent.standby.Standby;
import org.mfsha.agent.status.TakeoverRecord.Phase;
import org.mfsha.core.NodeId;
import org.mfsha.core.history.EpochRecord;
import org.mfsha.core.history.Lineage;
import org.mfsha.linux.BootClock;
import org.mfsha.linux.net.InterfaceAddresses;
import org.mfsha.moosefs.config.MasterPorts;
import org.mfsha.moosefs.files.Image;
import org.mfsha.moosefs.wire.MasterProbe;

/** From a hot standby to a master that answers, with the real mfsmaster, gate and guard. */
@Tag("moosefs")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class TakeoverTest {
    private static final String CREATE = "1700000000|CREATE(1,name,2,511,18,0,0,0):2";
    private static final Duration LIMIT = Duration.ofSeconds(10);
    private static final Lineage BEFORE =
            new Lineage(List.of(new EpochRecord(7, new NodeId("b"), 1, EpochRecord.Reason.FIRST_START)));
    private static final Lineage AFTER =
            BEFORE.followedBy(new EpochRecord(8, new NodeId("a"), 2, EpochRecord.Reason.LEASE_LOST));

    private final List<AutoCloseable> opened = new ArrayList<>();
    private PrivateHost host;

    @BeforeAll
    void makeHost() throws IOException {
        host = new PrivateHost();
    }

    @AfterEach
    void endEverything() throws Exception {
        host.run(() -> {
            for (AutoCloseable one : opened.reversed()) {
                one.close();
            }
        });
        opened.clear();
    }

    @AfterAll
    void removeHost() throws IOException {
        host.close();
    }

    @Test
    void theStandbyServesEveryChangeAtTheSharedAddress() throws Exception {
        host.run(() -> {
            Standby standby = prime(CREATE);
            assertThat(standby.wasGateOpened()).isFalse();

            takeOver(standby, address(), lease(20_000));

            assertThat(standby.wasGateOpened()).isTrue();
            try (MasterProbe probe = MasterProbe.connect(clients(), LIMIT)) {
                assertThat(probe.info().metaVersion()).isGreaterThanOrEqualTo(standby.nextVersion());
            }
            assertThat(hasAddress()).isTrue();
        });
    }

    @Test
    void whoeverConnectsOnTheSameHostComesFromTheAddressThatStaysThere() throws Exception {
        host.run(() -> {
            takeOver(prime(), address(), lease(20_000));

            try (var chunkserver = new Socket()) {
                chunkserver.connect(new InetSocketAddress(host.address().address(), 9420));
                assertThat(chunkserver.getLocalAddress()).isEqualTo(InetAddress.getByName("10.0.0.1"));
            }
        });
    }

    @Test
    void anImageWithoutAnyChangeServesToo() throws Exception {
        host.run(() -> {
            takeOver(prime(), address(), lease(20_000));

            try (MasterProbe probe = MasterProbe.connect(clients(), LIMIT)) {
                assertThat(probe.version().toString()).isNotEmpty();
            }
        });
    }

    @Test
    void theEpochIsOnDiskAndEveryStepIsTimedInOrder() throws Exception {
        host.run(() -> {
            Standby standby = prime(CREATE);

            Phases phases = takeOver(standby, address(), lease(20_000));

            assertThat(host.store().lineage(standby.image().directory())).isEqualTo(AFTER);
            assertThat(phases.laps())
                    .extracting(Phase::name)
                    .containsExactly(
                            "enter-epoch",
                            "take-address",
                            "append-takeover-lines",
                            "open-gate-to-listening",
                            "announce");
        });
    }

    @Test
    void aLeaderThatGotAnotherNumberBeforeItServedServesInThatOne() throws Exception {
        Lineage renumbered = AFTER.followedBy(
                new EpochRecord(9, new NodeId("a"), EpochRecord.SAME_LOG, EpochRecord.Reason.RENUMBERED));
        host.run(() -> {
            Standby standby = prime(CREATE);

            takeOver(standby, address(), renumbered, lease(20_000));

            assertThat(standby.position().epoch()).isEqualTo(9);
            assertThat(hasAddress()).isTrue();
        });
    }

    @Test
    void aStandbyThatLacksWhatItWasElectedWithIsNotPromoted() throws Exception {
        Lineage further = BEFORE.followedBy(new EpochRecord(8, new NodeId("a"), 1_000, EpochRecord.Reason.LEASE_LOST));
        host.run(() -> {
            Standby standby = prime(CREATE);

            assertThatThrownBy(() -> takeOver(standby, address(), further, lease(20_000)))
                    .isInstanceOf(IOException.class)
                    .hasMessageContaining("elected with 1000");
            assertThat(standby.lineage()).isEqualTo(BEFORE);
        });
    }

    @Test
    void sessionsOfTheLastLeaderAreKeptAliveByALine() throws Exception {
        host.run(() -> {
            Standby standby = prime("1700000000|SESADD(#1,1,0,0000,0,0,999,999,1,9,0,1,0x0,167772161,%2Fmnt):1");

            takeOver(standby, address(), lease(20_000));

            assertThat(Files.readString(standby.image().changelog(), StandardCharsets.ISO_8859_1))
                    .contains("|SESDISCONNECTED(1)");
        });
    }

    @Test
    void aLeaseThatIsOverServesNobody() throws Exception {
        host.run(() -> {
            Standby standby = prime(CREATE);
            SharedAddress address = address();

            assertThatThrownBy(() -> takeOver(standby, address, BootClock.nanos() - 1))
                    .isInstanceOf(IOException.class)
                    .hasMessageContaining("lease was over");
            assertThat(hasAddress()).isFalse();
            assertThat(standby.lineage()).isEqualTo(BEFORE);
        });
    }

    @Test
    void aProgramThatListensInMfsmastersPlaceNeverGetsTheSharedAddress() throws Exception {
        host.run(() -> {
            Standby standby = prime(CREATE);
            SharedAddress address = address();
            try (var stranger = new ServerSocket(9421)) {
                assertThatThrownBy(() -> takeOver(standby, address, lease(20_000)))
                        .isInstanceOf(IOException.class)
                        .hasMessageContaining("[9421]");
                assertThat(stranger.isBound()).isTrue();
            }
            assertThat(hasAddress()).isFalse();
            assertThat(standby.lineage()).isEqualTo(BEFORE);

            takeOver(standby, address, lease(20_000));
            assertThat(hasAddress()).isTrue();
        });
    }

    @Test
    void aProgramThatIsQuickerThanMfsmasterIsNotTakenForItAndTheJournalIsClosed() throws Exception {
        host.run(() -> {
            Standby standby = prime(CREATE);
            Takeover.Lease lease = new Takeover.Lease() {
                @Override
                public long latestNanos() {
                    return lease(20_000);
                }

                @Override
                public void armed() {
                    opened.add(listening(9421));
                }
            };

            assertThatThrownBy(() -> new Takeover(address(), LIMIT, false)
                            .run(standby, AFTER, lease, host.store().journal(8), false, new Phases()))
                    .hasMessageContaining("mfsmaster does not listen");
            assertThat(openFiles()).noneMatch(file -> file.endsWith("journals/epoch-000008.mfs"));
        });
    }

    @Test
    void epochIsKeptIfAnMfsmasterThatWasNeverSeenListeningHasWrittenChanges() throws Exception {
        host.run(() -> {
            Standby standby = prime(CREATE);
            Takeover.Lease lease = new Takeover.Lease() {
                @Override
                public long latestNanos() {
                    return lease(20_000);
                }

                @Override
                public void armed() {
                    opened.add(listening(9421));
                    // Stands for an entry that mfsmaster writes between two polls, just before it dies.
                    try {
                        Files.writeString(
                                standby.image().changelog(),
                                standby.nextVersion() + ": 1|ACCESS(1)\n",
                                StandardOpenOption.APPEND);
                    } catch (IOException e) {
                        throw new UncheckedIOException(e);
                    }
                }
            };

            new Takeover(address(), LIMIT, true)
                    .run(standby, AFTER, lease, host.store().journal(8), false, new Phases())
                    .journal()
                    .close();

            assertThat(standby.lineage()).isEqualTo(AFTER);
        });
    }

    private static ServerSocket listening(int port) {
        try {
            return new ServerSocket(port);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static List<String> openFiles() throws IOException {
        List<String> files = new ArrayList<>();
        try (DirectoryStream<Path> links = Files.newDirectoryStream(Path.of("/proc/self/fd"))) {
            for (Path link : links) {
                try {
                    files.add(Files.readSymbolicLink(link).toString());
                } catch (NoSuchFileException _) {
                    // That of the directory, or of another test.
                }
            }
        }
        return files;
    }

    @Test
    void aMasterWhoseLeaseIsNotRenewedIsStoppedAndGoesOnWhenItIsGrantedAgain() throws Exception {
        host.run(() -> {
            Standby standby = prime(CREATE);
            var suspended = new CountDownLatch(1);
            standby.master().onGuardSuspended(suspended::countDown);
            takeOver(standby, address(), lease(10_000));

            assertThat(suspended.await(20, TimeUnit.SECONDS)).isTrue();
            assertThat(hasAddress()).isFalse();

            standby.master().resume(lease(20_000));
            // The guard resumes asynchronously, and a connection attempt without the address would leave this host.
            for (long deadline = lease(10_000); !hasAddress(); ) {
                assertThat(BootClock.nanos()).as("the address is back in time").isLessThan(deadline);
            }
            try (MasterProbe probe = MasterProbe.connect(clients(), LIMIT)) {
                assertThat(probe.version().toString()).isNotEmpty();
            }
            assertThat(standby.ended()).isNotDone();
        });
    }

    @Test
    void aMasterThatListensServesThoughNobodyHeardItSaySo() throws Exception {
        host.run(() -> {
            Standby standby = Standby.prime(host.image(CREATE), BEFORE, host.store(), host.silentLauncher());
            opened.add(standby);

            takeOver(standby, address(), AFTER, lease(40_000), Duration.ofSeconds(8));

            try (MasterProbe probe = MasterProbe.connect(clients(), LIMIT)) {
                assertThat(probe.version().toString()).isNotEmpty();
            }
        });
    }

    @Test
    void aKilledMasterIsReportedAfterTheAddressIsGone() throws Exception {
        host.run(() -> {
            Standby standby = prime(CREATE);
            takeOver(standby, address(), lease(20_000));

            standby.master().kill();

            assertThat(standby.ended().get(10, TimeUnit.SECONDS)).contains("signal 9");
            assertThat(hasAddress()).isFalse();
        });
    }

    private Standby prime(String... changes) throws IOException, InterruptedException {
        Image image = host.image(changes);
        Standby standby = Standby.prime(image, BEFORE, host.store(), host.launcher());
        opened.add(standby);
        return standby;
    }

    private SharedAddress address() throws IOException {
        var address = SharedAddress.open(host.address(), MasterPorts.USUAL, new KnownConnections());
        opened.add(address);
        return address;
    }

    private Phases takeOver(Standby standby, SharedAddress address, long leaseUntilNanos)
            throws IOException, InterruptedException {
        return takeOver(standby, address, AFTER, leaseUntilNanos);
    }

    private Phases takeOver(Standby standby, SharedAddress address, Lineage lineage, long leaseUntilNanos)
            throws IOException, InterruptedException {
        return takeOver(standby, address, lineage, leaseUntilNanos, LIMIT);
    }

    private Phases takeOver(
            Standby standby, SharedAddress address, Lineage lineage, long leaseUntilNanos, Duration startLimit)
            throws IOException, InterruptedException {
        var phases = new Phases();
        opened.add(new Takeover(address, startLimit, false)
                .run(
                        standby,
                        lineage,
                        new FixedLease(leaseUntilNanos),
                        host.store().journal(lineage.epoch()),
                        false,
                        phases)
                .journal());
        // The repetitions would come from a thread outside the namespace.
        address.hush();
        return phases;
    }

    /** A lease that nobody renews. */
    private record FixedLease(long latestNanos) implements Takeover.Lease {
        @Override
        public void armed() {
            // Nothing is renewed, so nothing has to be passed on.
        }
    }

    private static long lease(long millis) {
        return BootClock.nanos() + millis * 1_000_000;
    }

    private InetSocketAddress clients() {
        return new InetSocketAddress(host.address().address(), 9421);
    }

    private boolean hasAddress() throws IOException {
        return InterfaceAddresses.has(
                host.address().interfaceName(), host.address().address());
    }
}
