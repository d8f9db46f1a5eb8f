package org.mfsha.cli.probe;

import java.io.IOException;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.mfsha.node.checks.MountEntry;

/** Determines which master serves a directory. A test on any other file system would succeed, and prove nothing. */
public final class MountSource {
    /** Matches a line of mountinfo (proc(5)). */
    private static final Pattern MOUNT =
            Pattern.compile("\\d+ \\d+ (?<device>\\d+:\\d+) .* - (?<type>\\S+) (?<source>\\S+) .*");

    private MountSource() {}

    /**
     * Checks that a directory is on a MooseFS mount whose master has the given address.
     *
     * @throws IOException if it is not, with the remedy
     */
    public static void require(Path directory, InetAddress virtualIp) throws IOException, InterruptedException {
        String remedy = ": name a directory on a mount of this cluster's file system, such as /mnt/mfs";
        if (!MountCall.run(directory, () -> Files.isDirectory(directory))) {
            throw new IOException(directory + " is not a directory" + remedy);
        }
        long device = MountCall.run(directory, () -> (Long) Files.getAttribute(directory, "unix:dev"));
        String master = master(Files.readAllLines(Path.of("/proc/self/mountinfo"), StandardCharsets.ISO_8859_1), device)
                .orElseThrow(() -> new IOException(directory + " is not on a MooseFS mount" + remedy));
        if (!List.of(InetAddress.getAllByName(master)).contains(virtualIp)) {
            throw new IOException(directory + " is mounted from " + master + ", which is not the virtual IP "
                    + virtualIp.getHostAddress() + remedy);
        }
    }

    /** Returns the name or address of the master from which a device is mounted; empty if it is not MooseFS. */
    static Optional<String> master(List<String> mountInfo, long device) {
        String numbers = ((device >> 8) & 0xfff) + ":" + ((device & 0xff) | ((device >> 12) & 0xfff00));
        return mountInfo.stream()
                .map(MOUNT::matcher)
                .filter(Matcher::matches)
                .filter(mount -> mount.group("device").equals(numbers))
                .flatMap(mount -> MountEntry.masterOf(mount.group("source"), mount.group("type")).stream())
                .findFirst();
    }
}
