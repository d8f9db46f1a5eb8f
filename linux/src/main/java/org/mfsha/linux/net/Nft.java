package org.mfsha.linux.net;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.mfsha.linux.Errno;
import org.mfsha.linux.LinuxException;
import org.mfsha.linux.Processes;

/** Configures nftables through the nft(8) program or netlink. Each call is one kernel transaction. */
final class Nft {
    /** Only a bound for a hung program. On an overloaded host, a normal transaction can take seconds. */
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    private static final short NFT_MSG_GETCHAIN = 10 << 8 | 4;
    private static final short NFTA_CHAIN_TABLE = 1;
    private static final short NFTA_CHAIN_NAME = 3;
    private static final byte NFPROTO_INET = 1;

    private Nft() {}

    static void apply(String rules) throws IOException {
        var ignored = run(rules, "-f", "-");
    }

    /**
     * Returns the text for a user in a rule: its name in {@code /etc/passwd}, if it has one. nft looks up even a number
     * as a name first (meta.c, uid_type_parse, 1.0.6), and would wait for a directory service in every transaction.
     */
    static String user(int uid) {
        String number = Integer.toUnsignedString(uid);
        try (Stream<String> lines = Files.lines(Path.of("/etc/passwd"), StandardCharsets.ISO_8859_1)) {
            return lines.map(line -> line.split(":", -1))
                    .filter(fields -> fields.length > 2 && fields[2].equals(number) && fields[0].matches("\\w[\\w.-]*"))
                    .map(fields -> '"' + fields[0] + '"')
                    .findFirst()
                    .orElse(number);
        } catch (IOException | UncheckedIOException _) {
            return number; // The rule has the same meaning.
        }
    }

    /** Returns the text of a table of family {@code inet}, with numeric ports. */
    static String list(String table) throws IOException {
        return run("", "--numeric", "list", "table", "inet", table);
    }

    /** Returns the text of all tables, without the elements of sets. */
    static String listRules() throws IOException {
        return run("", "--terse", "list", "ruleset");
    }

    /** Fails if the nft program cannot be run. */
    static void checkProgram() throws IOException {
        var ignored = run("", "--version");
    }

    /** Validates rules with the nft program and the kernel, without applying them. */
    static void check(String rules) throws IOException {
        var ignored = run(rules, "--check", "-f", "-");
    }

    /**
     * Returns whether a table of family {@code inet} contains the chain. Uses netlink (linux/netfilter/nf_tables.h,
     * NFT_MSG_GETCHAIN), because this check runs frequently and starting the nft program is a thousand times as
     * expensive.
     */
    static boolean hasChain(String table, String name) throws IOException {
        byte[] request = Netlink.message(
                NFT_MSG_GETCHAIN,
                Netlink.REQUEST,
                Netlink.netfilterHeader(NFPROTO_INET),
                Netlink.attribute(NFTA_CHAIN_TABLE, table),
                Netlink.attribute(NFTA_CHAIN_NAME, name));
        try (Netlink kernel = Netlink.open(Netlink.NETFILTER)) {
            int errno = Netlink.errno(kernel.query(ByteBuffer.wrap(request)));
            return switch (errno) {
                case 0 -> true;
                case Errno.ENOENT -> false;
                default -> throw LinuxException.of("nf_tables", errno);
            };
        }
    }

    private static String run(String input, String... arguments) throws IOException {
        List<String> command = new ArrayList<>(List.of("nft"));
        command.addAll(List.of(arguments));
        Process process;
        try {
            process = Processes.start(new ProcessBuilder(command).redirectErrorStream(true));
        } catch (OutOfMemoryError e) {
            throw new IOException("could not start a thread to wait for nft: " + e.getMessage(), e);
        }
        // Killing the process closes its output, so the timeout also applies to the read below. Process.onExit would
        // need a further thread, which the host may refuse.
        var exit = new CompletableFuture<Process>().orTimeout(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        var _ = exit.exceptionally(_ -> process.destroyForcibly());
        try (var stdout = process.getInputStream()) {
            try (var stdin = process.getOutputStream()) {
                stdin.write(input.getBytes(StandardCharsets.UTF_8));
            }
            String output = new String(stdout.readAllBytes(), StandardCharsets.UTF_8);
            int code = awaitExit(process);
            exit.complete(process);
            if (code != 0 && exit.isCompletedExceptionally()) {
                throw new IOException("nft did not finish within " + TIMEOUT.toSeconds()
                        + " s and was killed: check whether this host is overloaded");
            }
            if (code != 0) {
                throw new IOException("nft exited with status " + code + ": " + output.strip());
            }
            return output;
        }
    }

    /** Defers an interrupt, because the caller must learn whether the transaction was applied. */
    private static int awaitExit(Process process) {
        try {
            return process.waitFor();
        } catch (InterruptedException _) {
            int code = awaitExit(process);
            Thread.currentThread().interrupt();
            return code;
        }
    }
}
