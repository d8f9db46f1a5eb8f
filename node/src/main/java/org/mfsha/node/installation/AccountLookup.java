package org.mfsha.node.installation;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Gatherers;
import org.mfsha.linux.Processes;
import org.mfsha.node.config.SharedConfig;
import org.mfsha.node.installation.ExportAccounts.Account;

/**
 * Looks up accounts on this host with getent(1), which, unlike a call of the C library, can be ended after a timeout.
 *
 * <p>getent has the same exit status for an account that does not exist and for a directory service that is down. A
 * result therefore contains only the accounts that were found, and never shows that an account has been deleted.
 */
public final class AccountLookup {
    /** The timeout of a lookup for which no operator and no client waits. */
    public static final Duration TIMEOUT = Duration.ofSeconds(10);

    /** The timeout of a lookup that delays a command or the installation of a configuration. */
    public static final Duration SHORT_TIMEOUT = Duration.ofSeconds(3);

    /** Lookups run concurrently, so that an account of a silent service does not hide a local one. */
    private static final int MAX_CONCURRENT = 16;

    /** The name is passed as input, because Java would convert the bytes of an argument that are not ASCII. */
    private static final String GETENT = "IFS= read -r name && exec getent -- \"$0\" \"$name\"";

    /** Exit status of getent if the key was not found. */
    private static final int NOT_FOUND = 2;

    private AccountLookup() {}

    /**
     * Returns the current IDs of those accounts of a configuration that can be resolved.
     *
     * @param timeout limits each lookup; after one has timed out, no further lookup starts
     * @throws IOException if getent cannot be run
     */
    public static ExportAccounts all(SharedConfig config, Duration timeout) throws IOException, InterruptedException {
        return find(ExportAccounts.namedIn(config), timeout);
    }

    /** Adds the accounts that a configuration needs to a table. Looks up only these, like {@link #all}. */
    public static ExportAccounts complete(ExportAccounts known, SharedConfig config, Duration timeout)
            throws IOException, InterruptedException {
        return known.withFallback(find(known.missingFor(config), timeout));
    }

    private static ExportAccounts find(Collection<Account> accounts, Duration timeout)
            throws IOException, InterruptedException {
        Map<Account, String> found = new HashMap<>();
        for (List<Account> batch : accounts.stream()
                .filter(Account::isPlausible)
                .gather(Gatherers.windowFixed(MAX_CONCURRENT))
                .toList()) {
            if (!findConcurrently(batch, timeout, found)) {
                break;
            }
        }
        return new ExportAccounts(found);
    }

    /** Returns false if a lookup has timed out. */
    private static boolean findConcurrently(List<Account> accounts, Duration timeout, Map<Account, String> found)
            throws IOException, InterruptedException {
        Map<Account, List<Process>> pipelines = new HashMap<>();
        try {
            for (Account account : accounts) {
                List<Process> pipeline = start(account);
                pipelines.put(account, pipeline);
                try (OutputStream input = pipeline.getFirst().getOutputStream()) {
                    input.write((account.name() + "\n").getBytes(StandardCharsets.ISO_8859_1));
                }
            }
            long deadline = System.nanoTime() + timeout.toNanos();
            boolean allReplied = true;
            for (Map.Entry<Account, List<Process>> lookup : pipelines.entrySet()) {
                Process getent = lookup.getValue().getFirst();
                Process cut = lookup.getValue().getLast();
                if (!exitsBefore(getent, deadline) || !exitsBefore(cut, deadline)) {
                    allReplied = false;
                } else if (getent.exitValue() != NOT_FOUND) {
                    found.put(lookup.getKey(), readIds(lookup.getKey(), getent, cut));
                }
            }
            return allReplied;
        } finally {
            pipelines.values().forEach(pipeline -> pipeline.forEach(Process::destroyForcibly));
        }
    }

    /** Pipes the output through cut, because the member list of a group could fill the pipe. */
    private static List<Process> start(Account account) throws IOException {
        boolean isUser = account.kind() == ExportAccounts.Kind.USER;
        return Processes.startPipeline(List.of(
                new ProcessBuilder("sh", "-c", GETENT, isUser ? "passwd" : "group")
                        .redirectError(ProcessBuilder.Redirect.DISCARD),
                new ProcessBuilder("cut", "-d:", isUser ? "-f3-4" : "-f3")));
    }

    private static boolean exitsBefore(Process process, long deadlineNanos) throws InterruptedException {
        return process.waitFor(deadlineNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
    }

    private static String readIds(Account account, Process getent, Process cut) throws IOException {
        String ids = new String(cut.getInputStream().readAllBytes(), StandardCharsets.ISO_8859_1).strip();
        if (getent.exitValue() != 0 || !ids.matches("[0-9]+(:[0-9]+)?")) {
            throw new IOException("getent returned no ID for " + account + ", with exit status " + getent.exitValue());
        }
        return ids;
    }
}
