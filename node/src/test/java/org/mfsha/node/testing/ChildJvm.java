package org.mfsha.node.testing;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/** Runs test code that needs a heap limit, an environment or a shutdown of its own. */
public final class ChildJvm {
    private ChildJvm() {}

    /**
     * Runs a main class with a heap of 16 MiB. Fails unless it exits with status 0.
     *
     * @param launcher a shell command, to which the command line of the JVM is appended
     * @return the standard output and the standard error
     */
    public static String run(String launcher, Class<?> main, String... arguments)
            throws IOException, InterruptedException {
        List<String> command =
                new ArrayList<>(List.of("timeout", "-sKILL", "120", "sh", "-c", launcher + " \"$@\"", "sh"));
        command.add(System.getProperty("java.home") + "/bin/java");
        command.addAll(List.of("-Xmx16m", "-XX:+UseSerialGC", "--enable-native-access=ALL-UNNAMED"));
        command.addAll(List.of("-cp", System.getProperty("java.class.path"), main.getName()));
        command.addAll(List.of(arguments));
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.waitFor()).as(output).isZero();
        return output;
    }
}
