package org.mfsha.moosefs.config;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.ServerSocket;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.mfsha.moosefs.testing.RealMaster;
import org.mfsha.moosefs.wire.MasterProbe;
import org.mfsha.moosefs.wire.MooseVersion;
import org.mfsha.moosefs.wire.Packet;
import org.mfsha.moosefs.wire.PacketChannel;

/** Compares {@link MasterConfigFile} with the real daemons, on generated files. {@code -Dseed=N} selects others. */
@Tag("moosefs")
final class MasterConfigFileIT {
    private static final long SEED = Long.getLong("seed", 1);
    private static final Duration TIMEOUT = Duration.ofSeconds(60);
    private static final int GET_CONFIG = 80; // MFSCommunication.h, ANTOAN_GET_CONFIG
    private static final int CHUNKSERVER_PORT = 9422;
    private static final int ROUNDS = 60;
    private static final List<String> KEYS =
            IntStream.range(0, 300).mapToObj(number -> "K" + number).toList();

    private final Random random = new Random(SEED);
    private int reloads;

    @TempDir
    private Path home;

    @Test
    void readsTheSameValuesAsMfsmaster() throws Exception {
        try (RealMaster master = RealMaster.startFresh(home)) {
            String lines = generateLines();
            reload(master, Files.readString(home.resolve("mfsmaster.cfg")), lines);

            assertSameValues(master.clients(), lines);
        }
    }

    @Test
    void readsTheSameValuesAsMfschunkserver() throws Exception {
        String lines = generateLines();
        var address = new InetSocketAddress(RealMaster.randomLoopbackAddress(), CHUNKSERVER_PORT);
        // A chunkserver does not start if its master has a loopback address.
        try (var silentMaster = new ServerSocket(0, 1, addressOfThisHost())) {
            Process chunkserver = startChunkserver(address, silentMaster, lines);
            try {
                awaitListening(chunkserver, address);

                assertSameValues(address, lines);
            } finally {
                chunkserver.destroyForcibly().onExit().join();
            }
        }
    }

    /** mfsmaster logs the value of REMAP_BITS if it is invalid, and its mask if the source has further bits. */
    @Test
    void readsTheSameNumbersAndAcceptsTheSamePeriodsAsMfsmaster() throws Exception {
        try (RealMaster master = RealMaster.startFresh(home)) {
            String base = Files.readString(home.resolve("mfsmaster.cfg"));
            boolean hasPeriods = hasPeriods(master);
            for (int round = 0; round < ROUNDS; round++) {
                String lines = "REMAP_BITS = " + generateNumber() + "\nINODE_REUSE_DELAY = " + generatePeriod()
                        + "\nREMAP_SOURCE_IP_CLASS = 255.255.255.255\nREMAP_DESTINATION_IP_CLASS = 0.0.0.0\n";
                MasterConfigFile file = MasterConfigFile.parse(lines);
                int bits = file.uint8("REMAP_BITS").orElseThrow();

                String log = reload(master, base, lines);

                String description = "seed " + SEED + ": " + lines + log;
                if (bits == Integer.SIZE) {
                    assertThat(log).as(description).doesNotContain("REMAP_");
                } else {
                    assertThat(log).as(description).contains(warningAbout(bits));
                    assertThat(AddressRemap.of(file)).as(description).isEqualTo(AddressRemap.NONE);
                }
                if (hasPeriods) {
                    String period = file.value(InodeReuseDelay.KEY).orElseThrow();
                    assertThat(ConfigNumbers.period(period).isEmpty())
                            .as(description)
                            .isEqualTo(log.contains("using defaults"));
                }
            }
        }
    }

    private static boolean hasPeriods(RealMaster master) throws IOException {
        try (MasterProbe probe = MasterProbe.connect(master.clients(), TIMEOUT)) {
            return probe.version().compareTo(new MooseVersion(4, 0, 0)) >= 0;
        }
    }

    private static String warningAbout(int bits) {
        if (bits == 0 || bits > Integer.SIZE) {
            return "wrong value for REMAP_BITS (" + bits + " ";
        }
        String mask = Integer.toUnsignedString(-1 << (Integer.SIZE - bits));
        return "should be: " + Inet4Address.ofLiteral(mask).getHostAddress() + ")";
    }

    /** Defines every key first, because a daemon's reply is the same for an empty and an undefined value. */
    private String generateLines() {
        var text = new StringBuilder();
        KEYS.forEach(key -> text.append(key).append(" = first\n"));
        for (String key : KEYS) {
            text.append(oneOf("", "", "", "", "", " ", "\t", "#", " #", "\357\273\277", "\f"))
                    .append(key)
                    .append(oneOf(" = ", " = ", " = ", "=", "\t=\t", " == ", " ", ": ", "\240= "));
            for (int parts = random.nextInt(5); parts > 0; parts--) {
                text.append(oneOf(
                        "a",
                        "17",
                        "/b c",
                        " ",
                        " ",
                        "\t",
                        "#",
                        " # d",
                        "\t# e",
                        "\"",
                        "=",
                        "\303\251",
                        "\205",
                        "\177",
                        "\013",
                        "\0",
                        "\r"));
            }
            text.append(oneOf("\n", "\n", "\n", "\n", "\r\n", "\r\n", "\r"));
        }
        return text + "\n";
    }

    private String generateNumber() {
        return oneOf("", "", "", "", "+", "-", "\"")
                + oneOf("", "", "", "0", "0x", "0X")
                + oneOf("", "1", "8", "17", "24", "32", "1f", "280", "4294967320", "99999999999999999999")
                + oneOf("", "", " # 7", "\t# 7", ".5", "k", " 7");
    }

    private String generatePeriod() {
        return IntStream.rangeClosed(0, random.nextInt(3))
                        .mapToObj(_ -> oneOf("1", "6", "7", "30", "60", "1.5", "9999")
                                + oneOf("", "", " ")
                                + oneOf("w", "d", "H", "m", "s", ""))
                        .collect(Collectors.joining(oneOf("", " ")))
                + oneOf("", "", "", "", "", " # 7", "\t# 7");
    }

    private String oneOf(String... choices) {
        return choices[random.nextInt(choices.length)];
    }

    /** Makes mfsmaster read further lines, and returns what it has logged meanwhile. */
    private String reload(RealMaster master, String base, String lines) throws IOException {
        String marker = Integer.toString(++reloads);
        int logged = (int) Files.size(master.log());
        Files.writeString(home.resolve("mfsmaster.cfg"), base + lines + "RELOADS = " + marker + "\n", ISO_8859_1);
        master.signal("HUP");
        long deadline = System.nanoTime() + TIMEOUT.toNanos();
        while (!query(master.clients(), List.of("RELOADS")).containsValue(marker)) {
            assertThat(System.nanoTime() - deadline)
                    .as("the wait for the reload")
                    .isNegative();
        }
        return Files.readString(master.log(), ISO_8859_1).substring(logged);
    }

    private static void assertSameValues(InetSocketAddress daemon, String lines) throws IOException {
        Map<String, String> parsed = new TreeMap<>(MasterConfigFile.parse(lines).values());
        parsed.keySet().retainAll(KEYS);

        assertThat(parsed).as("seed " + SEED).containsExactlyInAnyOrderEntriesOf(query(daemon, KEYS));
    }

    private static Map<String, String> query(InetSocketAddress daemon, Collection<String> keys) throws IOException {
        Map<String, String> values = new TreeMap<>();
        try (PacketChannel channel = PacketChannel.connect(daemon, TIMEOUT, 1024)) {
            for (String key : keys) {
                byte[] request = new byte[Integer.BYTES + 1 + key.length()];
                ByteBuffer.wrap(request).putInt(1).put((byte) key.length()).put(key.getBytes(ISO_8859_1));
                channel.send(new Packet(GET_CONFIG, request));
            }
            for (String key : keys) {
                byte[] reply = channel.expect(GET_CONFIG + 1, TIMEOUT).payload();
                values.put(key, new String(reply, ISO_8859_1).substring(Integer.BYTES + 1));
            }
        }
        return values;
    }

    private static InetAddress addressOfThisHost() throws IOException {
        return NetworkInterface.networkInterfaces()
                .flatMap(NetworkInterface::inetAddresses)
                .filter(address -> address instanceof Inet4Address && !address.isLoopbackAddress())
                .findFirst()
                .orElseThrow(() -> new IOException("this test needs an IPv4 address other than loopback"));
    }

    private Process startChunkserver(InetSocketAddress address, ServerSocket master, String lines) throws IOException {
        Path disks = Files.writeString(home.resolve("mfshdd.cfg"), Files.createDirectory(home.resolve("disk")) + "\n");
        String settings = """
                WORKING_USER = root
                WORKING_GROUP = root
                NICE_LEVEL = 0
                DATA_PATH = %s
                HDD_CONF_FILENAME = %s
                CSSERV_LISTEN_HOST = %s
                MASTER_HOST = %s
                MASTER_PORT = %d
                """.formatted(
                home, disks, address.getHostString(), master.getInetAddress().getHostAddress(), master.getLocalPort());
        Path cfg = Files.writeString(home.resolve("mfschunkserver.cfg"), settings + lines, ISO_8859_1);
        Path program = Path.of(System.getenv().getOrDefault("MFSHA_MOOSEFS", "/"), "usr/sbin/mfschunkserver");
        return new ProcessBuilder(program.toString(), "-f", "-c", cfg.toString())
                .redirectErrorStream(true)
                .redirectOutput(home.resolve("log").toFile())
                .start();
    }

    private void awaitListening(Process daemon, InetSocketAddress address) throws IOException, InterruptedException {
        long deadline = System.nanoTime() + TIMEOUT.toNanos();
        while (true) {
            try {
                query(address, List.of("DATA_PATH"));
                return;
            } catch (IOException e) {
                if (daemon.waitFor(20, TimeUnit.MILLISECONDS) || System.nanoTime() - deadline > 0) {
                    throw new IOException("no start:\n" + Files.readString(home.resolve("log"), ISO_8859_1), e);
                }
            }
        }
    }
}
