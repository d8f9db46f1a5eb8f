package org.mfsha.node.checks;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.mfsha.moosefs.files.BoundedInput;

/**
 * A running program that uses the network of this host, and so not that of a container.
 *
 * @param directory its directory in {@code /proc}
 * @param uid its real user ID. Any local user can give a process any name and arguments
 * @param arguments its command line, which may contain a password
 */
public record LocalProcess(Path directory, long uid, List<String> arguments) {
    private static final Pattern UID = Pattern.compile("(?m)^Uid:\\s+([0-9]+)");

    /** Copies the list. */
    public LocalProcess {
        arguments = List.copyOf(arguments);
    }

    /**
     * Returns the processes of a program that the caller may inspect. Root may inspect all.
     *
     * @param proc {@code /proc}, except in tests
     */
    public static List<LocalProcess> named(Path proc, String name) throws IOException {
        Path network = Files.readSymbolicLink(proc.resolve("thread-self/ns/net"));
        List<LocalProcess> found = new ArrayList<>();
        for (Path directory : Assignment.expand(proc, "[0-9]*")) {
            try {
                if (read(directory.resolve("comm")).strip().equals(name)
                        && Files.readSymbolicLink(directory.resolve("ns/net")).equals(network)) {
                    found.add(new LocalProcess(
                            directory,
                            uidOf(directory),
                            List.of(read(directory.resolve("cmdline")).split("\0", 0))));
                }
            } catch (IOException _) {
                // The process has exited, or belongs to another user.
            }
        }
        return found;
    }

    private static long uidOf(Path directory) throws IOException {
        Matcher uid = UID.matcher(read(directory.resolve("status")));
        if (!uid.find()) {
            throw new IOException(directory + " shows no user");
        }
        return Long.parseLong(uid.group(1));
    }

    private static String read(Path file) throws IOException {
        return new String(BoundedInput.read(file, HostMounts.MAX_FILE_BYTES), StandardCharsets.UTF_8);
    }

    /** Returns the process ID. */
    public long pid() {
        return Long.parseLong(directory.getFileName().toString());
    }

    /**
     * Returns the last value of an option in any notation of getopt(3).
     *
     * @param names a regular expression for the option, such as {@code -[n]*f|--use-file}
     */
    public Optional<String> option(String names) {
        return Pattern.compile("\0(?:" + names + ")[=\0]?([^\0]+)")
                .matcher(String.join("\0", arguments))
                .results()
                .map(match -> match.group(1))
                .reduce((_, later) -> later);
    }

    /** Omits the arguments. */
    @Override
    public String toString() {
        return "process " + pid();
    }
}
