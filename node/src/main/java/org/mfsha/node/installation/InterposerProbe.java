package org.mfsha.node.installation;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.BitSet;
import java.util.Optional;
import org.mfsha.linux.BootClock;
import org.mfsha.linux.net.Interposer;
import org.mfsha.moosefs.config.MasterConfigFile;
import org.mfsha.moosefs.config.MasterPorts;
import org.mfsha.moosefs.config.MasterUser;
import org.mfsha.moosefs.wire.ChunkserverList;
import org.mfsha.moosefs.wire.Packet;
import org.mfsha.moosefs.wire.PacketChannel;
import org.mfsha.node.config.MasterConfig;
import org.mfsha.node.status.Problem;
import org.mfsha.node.status.ProblemId;
import org.mfsha.node.storage.FileTrees;
import org.mfsha.node.workers.Failures;

/**
 * The self-test: proves with an {@link EmptyMaster} that the interposer controls the output of an mfsmaster program.
 * A standby cannot show this, because it sends nothing before its takeover. Needs root.
 *
 * @param program the binary, or a script that executes it
 * @param directory a temporary directory that is created for each run and deleted afterwards
 */
public record InterposerProbe(Path program, MasterUser user, Path directory) {
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    /** The timeout of the last attempt grows by this multiple of the time that the run without the library took. */
    private static final int SLOWDOWN = 5;

    /**
     * {@code CSTOMA_REGISTER}, step 60, without authorization. An mfsmaster with an {@code AUTH_CODE} replies with a
     * challenge and logs nothing. MooseFS 4 accepts no other request from a new chunkserver (matocsserv.c,
     * matocsserv_register and matocsserv_gotpacket; 3.0.117 and 4.59.2). The port follows the version and the address.
     * It is not that of a placeholder chunkserver, whose replies are never held.
     */
    private static final Packet REGISTRATION = new Packet(
            100,
            ByteBuffer.allocate(55)
                    .put((byte) 60)
                    .putShort(9, (short) ChunkserverList.DEFAULT_PORT)
                    .array());

    private static final String STANDARD_BUILD = "install a standard build of a tested MooseFS version";

    /** The reason why the interposer does not work with a program, and what the operator can do about it. */
    public record Failure(String cause, String remedy) {
        /** The guard would control only the script, so such a node must not become a standby. */
        public static final Failure NO_EXEC =
                new Failure("MASTER_PROGRAM starts mfsmaster as a child process", "end that script with `exec`");

        /** Returns the problem of a node on which this program is installed. */
        public Problem problem() {
            return ProblemId.INTERPOSER_INACTIVE.local(
                    "the installed mfsmaster does not work with the interposer, and can never take over",
                    cause,
                    remedy);
        }
    }

    /** Runs the self-test for this host's mfsmaster, like {@link #run}. Needs no agent and no DATA_PATH. */
    public static Optional<Failure> runOnHost(MasterConfig master) throws IOException, InterruptedException {
        Path temporary = Files.createTempDirectory("mfsha-self-test");
        try {
            // mfsmaster's user must reach the directory inside, which has permissions of its own.
            Files.setPosixFilePermissions(temporary, PosixFilePermissions.fromString("rwx--x--x"));
            MasterUser user = MasterUser.of(MasterConfigFile.read(master.cfg()));
            return new InterposerProbe(master.program(), user, temporary.resolve("run")).run();
        } finally {
            FileTrees.delete(temporary);
        }
    }

    /**
     * Runs the self-test, and returns empty if it has passed. A crash or a timeout can also be caused by the host. It
     * counts as a failure only if mfsmaster then works without the library, and once more does not work with it.
     *
     * @throws IOException if the result is inconclusive: mfsmaster does not reply even without the library, or the
     *     host is overloaded
     */
    public Optional<Failure> run() throws IOException, InterruptedException {
        try {
            return runWithLibrary(TIMEOUT);
        } catch (IOException _) {
            return repeatWithControl();
        } finally {
            FileTrees.delete(directory);
        }
    }

    private Optional<Failure> repeatWithControl() throws IOException, InterruptedException {
        long start = System.nanoTime();
        MasterPorts ports = EmptyMaster.prepare(directory, user);
        try (var master = EmptyMaster.start(program, directory, Interposer.inactive("not wanted"), TIMEOUT);
                PacketChannel client = master.connect(ports.clients())) {
            client.send(Packet.empty(Packet.GET_VERSION));
            master.await("reply at 127.0.0.1", () -> hasReply(client));
            if (master.isChildOfProgram()) {
                return Optional.of(Failure.NO_EXEC);
            }
        } catch (IOException e) {
            throw new IOException("could not run an empty mfsmaster: " + Failures.message(e), e);
        }
        try {
            return runWithLibrary(TIMEOUT.plusNanos(SLOWDOWN * (System.nanoTime() - start)));
        } catch (EmptyMaster.OverloadException e) {
            throw e; // The load of a host can change between two runs.
        } catch (IOException e) {
            return failure("mfsmaster fails with the library (" + Failures.message(e) + ")", STANDARD_BUILD);
        }
    }

    private Optional<Failure> runWithLibrary(Duration timeout) throws IOException, InterruptedException {
        MasterPorts ports = EmptyMaster.prepare(directory, user);
        try (var interposer = Interposer.open(directory.resolve("socket"), ports.metaloggers(), ports.chunkservers());
                var master = EmptyMaster.start(program, directory, interposer, timeout)) {
            interposer.attach(master.awaitPid());
            if (interposer.problem().isPresent()) {
                master.connect(ports.clients()).close(); // By then, mfsmaster has locked its directory.
                return master.isChildOfProgram() ? Optional.of(Failure.NO_EXEC) : notLoaded(master);
            }
            master.await("call poll", () -> interposer.observe().polledAtNanos() != 0);
            // A new file system gets its ID with a first entry, before the main loop (metadata.c, meta_check_id).
            long end = interposer.lock().nextVersion();
            if (end == 0) {
                return failure("this mfsmaster writes its changelog through other calls", STANDARD_BUILD);
            }
            return holdsReplies(master, ports, interposer, end)
                    ? Optional.empty()
                    : failure("this mfsmaster sends its replies through other calls", STANDARD_BUILD);
        }
    }

    private static Optional<Failure> notLoaded(EmptyMaster master) throws IOException {
        // The message of glibc's loader (elf/rtld.c, do_preload).
        String error = Interposer.LIBRARY.getFileName() + "' from LD_PRELOAD cannot be preloaded";
        return master.output().stream().anyMatch(line -> line.contains(error))
                ? failure(Interposer.LIBRARY + " is missing or cannot be loaded", "reinstall mfsha")
                : failure(
                        "MASTER_PROGRAM is linked statically, or drops LD_PRELOAD or root's privileges",
                        "use a dynamically linked mfsmaster directly");
    }

    /** Holds a client's reply for the last entry, and then a chunkserver's reply for the lease. */
    private static boolean holdsReplies(EmptyMaster master, MasterPorts ports, Interposer interposer, long end)
            throws IOException, InterruptedException {
        interposer.unlock(new BitSet(), end - 1);
        interposer.extendLease(Long.MAX_VALUE);
        try (PacketChannel client = master.connect(ports.clients())) {
            if (!isHeld(master, interposer, client, Packet.empty(Packet.GET_VERSION))) {
                return false;
            }
            var _ = interposer.lock();
            interposer.unlock(new BitSet(), Long.MAX_VALUE);
            master.await("send a released reply", () -> hasReply(client));
        }
        interposer.shortenLease(0);
        try (PacketChannel chunkserver = master.connect(ports.chunkservers())) {
            if (!isHeld(master, interposer, chunkserver, REGISTRATION)) {
                return false;
            }
            interposer.extendLease(Long.MAX_VALUE);
            master.await("send a released reply", () -> hasReply(chunkserver));
        }
        return true;
    }

    /** Sends a request, and waits until either the interposer holds the reply, or the reply arrives. */
    private static boolean isHeld(EmptyMaster master, Interposer interposer, PacketChannel channel, Packet request)
            throws IOException, InterruptedException {
        long sentNanos = BootClock.nanos();
        channel.send(request);
        master.await(
                "reply",
                () -> channel.hasInput()
                        || interposer.observe().heldSinceNanos().orElse(0L) >= sentNanos);
        return !channel.hasInput();
    }

    private static boolean hasReply(PacketChannel channel) throws IOException {
        return channel.receive(Duration.ZERO)
                .filter(packet -> packet.type() != Packet.NOP)
                .isPresent();
    }

    private static Optional<Failure> failure(String cause, String remedy) {
        return Optional.of(new Failure(cause, remedy));
    }
}
