package org.mfsha.moosefs.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.mfsha.moosefs.config.ExportTable.Rights;
import org.mfsha.moosefs.testing.RealMaster;
import org.mfsha.moosefs.wire.MasterProbe;
import org.mfsha.moosefs.wire.MooseVersion;
import org.mfsha.moosefs.wire.ReservationClient;

/** Compares {@link ExportTable} with the replies of a real mfsmaster to the registrations of mounts. */
@Tag("moosefs")
final class ExportTableIT {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final int REGISTER = 400;
    private static final int GET_RANDOM = 1;
    private static final int NEW_SESSION = 2;
    private static final int NEW_TRASH_SESSION = 5;
    // A new file system of MooseFS 4 refuses clients of MooseFS 3, whatever its exports are.
    private static final int VERSION = new MooseVersion(4, 57, 5).toWire();
    private static final int NETWORKS = 60;
    private static final List<String> ADDRESSES = List.of(
            "N.0/24",
            "N.9/24",
            "N.0/255.255.255.0",
            "N.0/255.255.255.2",
            "N.1-N.5",
            "N.1",
            "N.005",
            "N.4/30",
            "N.5/32",
            "N.1/0",
            "0.0.0.0/0",
            "N.0/33",
            "N/24");
    private static final List<String> EXPORTED = List.of("/", "/", "/", "/a", "a/", "//a/ä", "/ab", ".", ".");
    private static final List<String> MOUNTED = List.of("/", "/a", "/a/ä", "/ab", ".");
    private static final List<String> OPTIONS = List.of(
            "rw",
            "rw",
            "rw",
            " readwrite ",
            "ro",
            "readonly",
            "alldirs",
            "alldirs",
            "alldirs",
            "admin",
            "canchangequota",
            "maproot=0:0",
            "maproot=5:0",
            "mapall=0:0",
            "mapall=7:7",
            "password=one",
            "md5pass=F97C5D29941BFB1B2FDAB0874906AB82",
            "password=t=w o",
            "minversion=4.57.10",
            "minversion=4.57.11",
            "minversion=5",
            "disable=chown:write",
            "disable=chmod",
            "ignoregid",
            "rw # comment");

    @TempDir
    private Path home;

    /** Each network has its own lines, so one start of mfsmaster checks many independent tables. */
    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {"1 | # none", "2 | DEFAULTS rw,alldirs", "3 | defaults mapall=7:7,password=one"})
    void predictsTheRightsThatMfsmasterGives(long seed, String defaults) throws Exception {
        Path file = Files.writeString(home.resolve("random.cfg"), defaults + "\n" + exports(new Random(seed)));
        ExportTable table = ExportTable.parse(Files.readString(file, StandardCharsets.ISO_8859_1));
        Set<Rights> seen = EnumSet.noneOf(Rights.class);
        try (RealMaster master = start(file)) {
            for (ExportTable.Request request : requests()) {
                try (Socket socket = connect(master, request.address())) {
                    Rights actual = register(socket, request);
                    assertThat(table.rightsOf(request)).as("%s", request).isEqualTo(actual);
                    seen.add(actual);
                }
            }
        }
        assertThat(seen).containsExactly(Rights.values());
    }

    @Test
    void mfsmasterListsTheFactsOfAConnectedMount() throws Exception {
        Path file = Files.writeString(home.resolve("fixed.cfg"), "* / ro,alldirs\n* . rw\n");
        InetAddress address = InetAddress.ofLiteral("127.9.0.1");
        try (RealMaster master = start(file);
                Socket files = connect(master, address);
                Socket trash = connect(master, address);
                MasterProbe probe = MasterProbe.connect(master.clients(), TIMEOUT)) {
            register(files, new ExportTable.Request(address, VERSION, "a/ä/", Optional.empty()));
            register(trash, new ExportTable.Request(address, VERSION, ExportTable.TRASH, Optional.empty()));

            assertThat(probe.clients().clients())
                    .filteredOn(client -> client.address().equals("127.9.0.1"))
                    .map(client -> client.mountPoint() + " " + client.directory() + " " + client.readOnly())
                    .containsExactlyInAnyOrder("/mnt /a/ä true", "/mnt . false");
        }
    }

    private RealMaster start(Path exports) throws Exception {
        RealMaster master = RealMaster.startFresh(home);
        try {
            Path mount = master.mount();
            // Java cannot create a name with an umlaut in every locale.
            RealMaster.run("bash", "-c", "mkdir -p $0/ab $0/a/$'\\303\\244'", mount.toString());
            master.unmount(mount);
            master.restartWith("EXPORTS_FILENAME = " + exports);
            return master;
        } catch (IOException e) {
            master.close();
            throw e;
        }
    }

    private static String exports(Random random) {
        var text = new StringBuilder();
        for (int network = 0; network < NETWORKS; network++) {
            for (int lines = 2 + random.nextInt(12); lines > 0; lines--) {
                text.append(pick(ADDRESSES, random).replace("N", "127.9." + network))
                        .append('\t')
                        .append(pick(EXPORTED, random))
                        .append(Stream.generate(() -> pick(OPTIONS, random))
                                .limit(random.nextInt(5))
                                .collect(Collectors.joining(",", "  ", "\n")));
            }
        }
        return text.toString();
    }

    private static String pick(List<String> choices, Random random) {
        return choices.get(random.nextInt(choices.size()));
    }

    private static List<ExportTable.Request> requests() throws Exception {
        List<Optional<String>> passwords = List.of(Optional.empty(), digest("one"), digest("t=w o"));
        List<ExportTable.Request> requests = new ArrayList<>();
        for (int network = 0; network < NETWORKS; network++) {
            for (int host : List.of(1, 5, 6)) {
                InetAddress address = InetAddress.ofLiteral("127.9." + network + "." + host);
                for (String directory : MOUNTED) {
                    passwords.forEach(
                            password -> requests.add(new ExportTable.Request(address, VERSION, directory, password)));
                }
            }
        }
        return requests;
    }

    private static Optional<String> digest(String password) throws Exception {
        return Optional.of(HexFormat.of()
                .formatHex(MessageDigest.getInstance("MD5").digest(password.getBytes(StandardCharsets.UTF_8))));
    }

    private static Socket connect(RealMaster master, InetAddress source) throws IOException {
        var socket = new Socket(master.clients().getAddress(), master.clients().getPort(), source, 0);
        socket.setSoTimeout((int) TIMEOUT.toMillis());
        return socket;
    }

    /** Registers like mfsmount (MFSCommunication.h, CLTOMA_FUSE_REGISTER, 3.0.117). */
    private static Rights register(Socket socket, ExportTable.Request request) throws Exception {
        boolean isTrash = request.directory().equals(ExportTable.TRASH);
        ByteBuffer body = ByteBuffer.allocate(200).putInt(request.version());
        for (String text : isTrash ? List.of("/mnt") : List.of("/mnt", request.directory())) {
            byte[] bytes = (text + "\0").getBytes(StandardCharsets.UTF_8);
            body.putInt(bytes.length).put(bytes);
        }
        if (request.password().isPresent()) {
            byte[] challenge = exchange(socket, GET_RANDOM, ByteBuffer.allocate(0));
            var response = MessageDigest.getInstance("MD5");
            response.update(challenge, 0, 16);
            response.update(HexFormat.of().parseHex(request.password().get()));
            response.update(challenge, 16, 16);
            body.put(response.digest());
        }
        byte[] reply = exchange(socket, isTrash ? NEW_TRASH_SESSION : NEW_SESSION, body.flip());
        if (reply.length == 1) {
            return Rights.REFUSED;
        }
        if ((reply[16] & 1) != 0) { // SESFLAG_READONLY
            return Rights.READ_ONLY;
        }
        boolean disabled = !isTrash && (ByteBuffer.wrap(reply).getInt(45) & (1 << 15)) != 0; // DISABLE_WRITE
        return disabled ? Rights.WRITE_DISABLED : Rights.WRITABLE;
    }

    private static byte[] exchange(Socket socket, int code, ByteBuffer body) throws IOException {
        byte[] magic = ReservationClient.REGISTER_MAGIC.getBytes(StandardCharsets.US_ASCII);
        int length = magic.length + 1 + body.remaining();
        socket.getOutputStream()
                .write(ByteBuffer.allocate(8 + length)
                        .putInt(REGISTER)
                        .putInt(length)
                        .put(magic)
                        .put((byte) code)
                        .put(body)
                        .array());
        var in = new DataInputStream(socket.getInputStream());
        while (in.readInt() != REGISTER + 1) {
            in.skipNBytes(in.readInt()); // A keep-alive. mfsmaster closes an idle connection.
        }
        return in.readNBytes(in.readInt());
    }
}
