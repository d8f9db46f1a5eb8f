package org.mfsha.cli.probe;

import java.io.Closeable;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import org.mfsha.linux.Processes;
import org.mfsha.node.workers.Failures;

/**
 * A temporary directory with numbered files. A child process removes it when its standard input is closed. That also
 * happens if this process is killed, and only after its last thread has stopped writing. Thread-safe.
 *
 * <p>Any client may replace the directory with another one, or with a link. Each file's name therefore starts with the
 * directory's random name, no existing file is written, and no file with another name is removed.
 */
public final class ProbeDirectory implements Closeable {
    /** Ignores the signals that systemd sends to all processes of a login, and then prints an empty line. */
    private static final String REMOVER = """
            trap '' HUP TERM PIPE
            echo
            read -r _
            [ -d "$1" ] || exit 1
            printf '%s\\0' "$1/${1##*/}"-* | xargs -0 rm -f -- && rmdir -- "$1"
            """;

    private final Path path;
    private final Process remover;

    private ProbeDirectory(Path path, Process remover) {
        this.path = path;
        this.remover = remover;
    }

    /** Creates a directory with a random name in the given one. */
    public static ProbeDirectory create(Path parent) throws IOException, InterruptedException {
        String name = "mfsha-test-" + HexFormat.of().toHexDigits(new SecureRandom().nextLong());
        Path path = parent.toAbsolutePath().resolve(name);
        Process remover = start(List.of("setsid", "/bin/sh", "-c", REMOVER, "mfsha"), path);
        try {
            MountCall.run(parent, () -> {
                if (remover.getInputStream().read() < 0) {
                    throw new IOException("the process that would remove it has exited");
                }
                return Files.createDirectory(
                        path, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
            });
        } catch (IOException e) {
            remover.getOutputStream().close();
            throw new IOException(
                    "could not create a directory in " + parent + " (" + Failures.message(e)
                            + "): name a directory in which this user may write",
                    e);
        }
        return new ProbeDirectory(path, remover);
    }

    private static Process start(List<String> command, Path lastArgument) throws IOException {
        var builder = new ProcessBuilder(new ArrayList<>(command));
        builder.command().add(lastArgument.toString());
        return Processes.start(builder.directory(new File("/")).redirectError(ProcessBuilder.Redirect.INHERIT));
    }

    /**
     * Makes MooseFS keep the files neither in its trash nor in the mount's caches. New files inherit both settings
     * (filesystem.c, fsnodes_create_node; 3.0.117 and 4.59.2).
     *
     * @return a warning for each setting that has failed, for example because {@code mfsexports.cfg} forbids it
     */
    public List<String> disableTrashAndCaches() throws IOException, InterruptedException {
        List<String> warnings = new ArrayList<>();
        if (!succeeds(start(List.of("env", "mfssettrashtime", "0"), path))) {
            warnings.add("mfssettrashtime failed, so the test files will stay in MooseFS's trash for the usual time");
        }
        if (!succeeds(start(
                List.of("env", "mfsseteattr", "-f", "noattrcache", "-f", "noentrycache", "-f", "nodatacache"), path))) {
            warnings.add("mfsseteattr failed, so the test files may be read back from the mount's cache");
        }
        return warnings;
    }

    private boolean succeeds(Process process) throws IOException, InterruptedException {
        return MountCall.await(path, process.onExit()).exitValue() == 0;
    }

    Path path() {
        return path;
    }

    Path file(int number) {
        return path.resolve(path.getFileName() + "-" + number);
    }

    private byte[] content(int number) {
        return ("# " + file(number).getFileName() + "\n").getBytes(StandardCharsets.US_ASCII);
    }

    /** Creates a file, and returns when fsync and close have confirmed its content. */
    void write(int number) throws IOException {
        try (var channel = FileChannel.open(file(number), StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
            ByteBuffer rest = ByteBuffer.wrap(content(number));
            while (rest.hasRemaining()) {
                channel.write(rest);
            }
            channel.force(true);
        } catch (IOException e) {
            throw new IOException("could not write " + file(number) + ": " + Failures.message(e), e);
        }
    }

    /** Returns whether a file exists, and has exactly the content that {@link #write} gives it. */
    boolean isIntact(int number) throws IOException {
        byte[] expected = content(number);
        try (InputStream in = Files.newInputStream(file(number), LinkOption.NOFOLLOW_LINKS)) {
            return Arrays.equals(in.readNBytes(expected.length + 1), expected);
        } catch (NoSuchFileException _) {
            return false;
        } catch (IOException e) {
            throw new IOException("could not read " + file(number) + ": " + Failures.message(e), e);
        }
    }

    /** Removes the directory and its files. */
    @Override
    public void close() throws IOException {
        remover.getOutputStream().close();
        try {
            if (!succeeds(remover)) {
                throw new IOException("could not remove " + path + ": remove it yourself");
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt(); // The child process completes the removal.
        }
    }
}
