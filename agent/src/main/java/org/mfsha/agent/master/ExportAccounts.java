package org.mfsha.agent.master;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.mfsha.agent.config.SettingsFile;
import org.mfsha.agent.config.SharedConfig;

/**
 * Resolves the users and groups that the exports name, as mfsmaster does on this host (exports.c, exports_parseuidgid).
 */
public final class ExportAccounts {
    /** A name ends at an equals sign, because a password can follow if a comma is mistyped. */
    private static final Pattern MAPPING = Pattern.compile("(?:^|[ ,])map(?:root|all)=([^,:= ]+)(?::([^,= ]+))?");

    private static final long TIMEOUT_SECONDS = 10;

    /** Exit status of getent(1) if the key is not in the database. */
    private static final int NOT_FOUND = 2;

    private ExportAccounts() {}

    /**
     * Returns the numeric ids of each account, for example {@code 1001:1001} for {@code user upload}, or
     * {@code unknown} if the account does not exist.
     *
     * @throws IOException if the name service does not reply
     */
    public static SortedMap<String, String> resolve(SharedConfig config) throws IOException, InterruptedException {
        SortedMap<String, String> ids = new TreeMap<>();
        for (String line : SettingsFile.EXPORTS.significantLines(config.text(SettingsFile.EXPORTS))) {
            for (Matcher mapping = MAPPING.matcher(line); mapping.find(); ) {
                String user = mapping.group(1);
                String group = mapping.group(2);
                // Without a group, the user's primary group applies, even if the user is a number.
                if (group == null || (!isNumber(user) && !ids.containsKey("user " + user))) {
                    ids.put("user " + user, lookUp("passwd", user, group == null ? 2 : 1));
                }
                if (group != null && !isNumber(group) && !ids.containsKey("group " + group)) {
                    ids.put("group " + group, lookUp("group", group, 1));
                }
            }
        }
        return ids;
    }

    private static boolean isNumber(String name) {
        return name.matches("[0-9]+");
    }

    /** @param count the number of ids that follow the name and the password in a database entry */
    private static String lookUp(String database, String name, int count) throws IOException, InterruptedException {
        // Pipe the output through cut, because the member list of a group could fill the pipe.
        List<Process> pipeline = ProcessBuilder.startPipeline(List.of(
                new ProcessBuilder("getent", "--", database, name).redirectError(ProcessBuilder.Redirect.DISCARD),
                new ProcessBuilder("cut", "-d:", "-f3-" + (2 + count))));
        try {
            for (Process process : pipeline) {
                if (!process.waitFor(TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
                    throw new IOException("`getent " + database + " " + name + "` timed out");
                }
            }
            int status = pipeline.getFirst().exitValue();
            if (status != 0 && status != NOT_FOUND) {
                throw new IOException("`getent " + database + " " + name + "` failed with exit status " + status);
            }
            return status == NOT_FOUND
                    ? "unknown"
                    : new String(pipeline.getLast().getInputStream().readAllBytes(), StandardCharsets.UTF_8).strip();
        } finally {
            pipeline.forEach(Process::destroyForcibly);
        }
    }
}
