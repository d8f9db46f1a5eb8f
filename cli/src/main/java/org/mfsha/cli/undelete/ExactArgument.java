package org.mfsha.cli.undelete;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Stream;
import org.mfsha.moosefs.files.FileName;

/** Recovers the bytes of a command's argument that are not valid UTF-8, which Java replaces with U+FFFD. */
public final class ExactArgument {
    private static final char REPLACEMENT = '\ufffd';

    private ExactArgument() {}

    /**
     * Returns an argument as a {@link FileName}.
     *
     * @param commandLine the content of {@code /proc/self/cmdline}
     * @throws IllegalArgumentException if several arguments differ only in such bytes
     */
    public static String of(String decoded, byte[] commandLine) {
        if (decoded.indexOf(REPLACEMENT) < 0) {
            return decoded;
        }
        List<String> matches = Stream.of(FileName.of(commandLine).split("\0", -1))
                .map(argument -> argument.replaceFirst("^--[a-z]+=", ""))
                .filter(argument -> new String(FileName.bytes(argument), StandardCharsets.UTF_8).equals(decoded))
                .distinct()
                .toList();
        if (matches.size() != 1) {
            throw new IllegalArgumentException(
                    "the two paths must not differ only in bytes that are not valid UTF-8; choose another destination");
        }
        return matches.getFirst();
    }
}
