package org.mfsha.lab;

import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeoutException;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;

/**
 * Runs MooseFS's tools, such as {@code mfsmakesnapshot}, on a client. Unlike {@link Commands#run}, a tool that waits
 * for the master does not delay the commands that end the fault. Thread-safe.
 *
 * @param client the host of the mounts that the tools access
 */
public record ClientTools(Host client) {
    /** Longer than the three minutes for which mfsmount waits for a master ({@code mfsioretries}). */
    private static final Duration TIMEOUT = Duration.ofMinutes(5);

    /**
     * Runs a tool, and returns its output.
     *
     * @throws IOException with the output, if the tool fails. For {@code EEXIST} and {@code ENOENT}, it has the same
     *     class as for a system call
     */
    public String run(String program, String... arguments) throws IOException {
        Commands.Result result = tryRun(program, List.of(arguments));
        if (result.exit() == 0) {
            return result.output();
        } else if (result.output().contains("File exists")) {
            throw new FileAlreadyExistsException(result.output());
        } else if (result.output().contains("No such file or directory")) {
            throw new NoSuchFileException(result.output());
        }
        throw new IOException(program + " exited with status " + result.exit() + ": " + result.output());
    }

    /** Returns the lab's program that reads a file through mmap(2) ({@code lab/src/main/c/mapped-read.c}). */
    public static Path mappedReadProgram() {
        return LabNames.root().resolve("build/native/lab-mapped-read");
    }

    /** Runs a tool, and returns its result regardless of the exit status. */
    Commands.Result tryRun(String program, List<String> arguments) throws IOException {
        Path output = Files.createTempFile(client.directory(), program, ".out");
        Path status = Files.createTempFile(client.directory(), program, ".status");
        List<String> command = new ArrayList<>(List.of("sh", "-c", "\"$@\"; echo $? >\"$0\"", status.toString()));
        // The shell stays outside the host, so that it still reports the status if the host loses power.
        command.addAll(client.namespace()
                .inside(List.of(client.moosefs().program(program).toString())));
        command.addAll(arguments);
        try {
            Commands.start(command, output);
            Await.until("the exit of " + program, TIMEOUT, () -> Files.size(status) > 0);
            return new Commands.Result(
                    Integer.parseInt(Files.readString(status).strip()),
                    Files.readString(output).strip());
        } catch (TimeoutException timeout) {
            throw new LabException(timeout.getMessage(), timeout);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            throw new LabException("interrupted while waiting for " + program, interrupted);
        } finally {
            Files.delete(output);
            Files.delete(status);
        }
    }

    /**
     * Creates a storage class unless it exists. The client needs an export with the option {@code admin}.
     *
     * @param options see mfsscadmin(1)
     */
    public void createStorageClass(String name, String... options) throws IOException, InterruptedException {
        String mount = client.mountPoint().toString();
        boolean version4 = client.moosefs().version().major() >= 4;
        List<String> arguments = new ArrayList<>(version4 ? List.of("-M", mount) : List.of(mount, "create"));
        arguments.addAll(List.of(options));
        arguments.add(name);
        // This fails if the class exists. After any other failure, the first use of the class fails too.
        var _ = tryRun(version4 ? "mfscreatesclass" : "mfsscadmin", arguments);
    }
}
