package org.mfsha.node.checks;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.File;
import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.mfsha.linux.Processes;
import org.mfsha.moosefs.files.BoundedInput;

/**
 * Collects the facts for {@link BootMountCheck}. It never accesses a mount, because that would hang while there is no
 * leader: the kernel provides the targets of the links in {@code /proc} from its cache.
 */
public final class HostMounts {
    /** The maximum size of a configuration file of the host that the doctor examines. */
    static final int MAX_FILE_BYTES = 16 * BoundedInput.MIB;

    private static final Duration TIMEOUT = Duration.ofSeconds(10);
    private static final Pattern SERVICE =
            Pattern.compile("(?m)^\\d+:(?:name=systemd)?:/system\\.slice/(?:[^/\n]+\\.slice/)*([^/\n]+\\.service)");

    /** Services that run the sessions or jobs of users, or that the mount needs. They must start without the mount. */
    private static final Pattern MUST_NOT_WAIT =
            Pattern.compile("(sshd?|dropbear|(.*-)?getty|crond?|anacron|atd|mfsha|moosefs|systemd)[-@.].*");

    private HostMounts() {}

    /**
     * Returns a check for each mount of this cluster.
     *
     * @param root the file system root, {@code /} except in tests
     * @param isThisCluster tests the name or address of a master
     */
    public static List<Check> checks(Path root, String onlineUnit, Predicate<String> isThisCluster)
            throws IOException, InterruptedException {
        List<Check> checks = new ArrayList<>();
        Set<String> known = new HashSet<>();
        String mountCfg = read(root.resolve("etc/mfs/mfsmount.cfg"));
        for (MountEntry mount : MountEntry.parse(read(root.resolve("etc/fstab")), mountCfg)) {
            if (mount.startsAtBoot() && isThisCluster.test(mount.master())) {
                known.add(mount.directory());
                Set<String> services = new TreeSet<>(servicesUsing(root, mount.directory()));
                if (!services.isEmpty()) {
                    services.removeAll(waitingUnits(showDependencies(mount.directory())));
                }
                checks.add(new BootMountCheck(mount, onlineUnit, List.copyOf(services)));
            }
        }
        for (MountEntry mount : MountEntry.parse(read(root.resolve("proc/mounts")), "")) {
            if (mount.options().contains("user_id=0")
                    && known.add(mount.directory())
                    && isThisCluster.test(mount.master())) {
                checks.add(new NotChecked(
                        "the mount " + mount.directory() + " at boot", "no line of /etc/fstab was found to mount it"));
            }
        }
        return checks;
    }

    private static String read(Path file) throws IOException {
        return Files.exists(file) ? new String(BoundedInput.read(file, MAX_FILE_BYTES), UTF_8) : "";
    }

    /** Returns the permanent system services that have an open file or their working directory under a directory. */
    public static Set<String> servicesUsing(Path root, String directory) throws IOException {
        Set<String> services = new HashSet<>();
        try (DirectoryStream<Path> processes = Files.newDirectoryStream(root.resolve("proc"), "[0-9]*")) {
            for (Path process : processes) {
                try {
                    Matcher service = SERVICE.matcher(read(process.resolve("cgroup")));
                    if (service.find() && mayWait(root, service.group(1)) && uses(process, directory)) {
                        services.add(service.group(1));
                    }
                } catch (IOException | DirectoryIteratorException _) {
                    // The process has exited, or the user is not root, which HostChecks reports.
                }
            }
        }
        return services;
    }

    private static boolean mayWait(Path root, String service) {
        return !MUST_NOT_WAIT.matcher(service).matches()
                && !Files.exists(root.resolve("run/systemd/transient").resolve(service));
    }

    private static boolean uses(Path process, String directory) throws IOException {
        try (DirectoryStream<Path> descriptors = Files.newDirectoryStream(process.resolve("fd"))) {
            for (Path descriptor : descriptors) {
                if (pointsInto(descriptor, directory)) {
                    return true;
                }
            }
        }
        return pointsInto(process.resolve("cwd"), directory);
    }

    private static boolean pointsInto(Path link, String directory) {
        try {
            return (Files.readSymbolicLink(link) + "/").startsWith(directory + "/");
        } catch (IOException _) {
            return false; // The process has closed the file.
        }
    }

    /** Returns the units that both require a mount and start after it, from the output of {@code systemctl show}. */
    public static Set<String> waitingUnits(String properties) {
        Set<String> later = new HashSet<>();
        Set<String> dependent = new HashSet<>();
        for (String line : properties.lines().toList()) {
            List<String> words = List.of(line.split("[= ]", 0));
            (line.startsWith("Before=") ? later : dependent).addAll(words.subList(1, words.size()));
        }
        later.retainAll(dependent);
        return later;
    }

    private static String showDependencies(String directory) throws IOException, InterruptedException {
        List<String> command =
                List.of("/bin/systemctl", "show", "--property=Before,RequiredBy,BoundBy,RequisiteOf", "--", directory);
        var builder =
                new ProcessBuilder(command).directory(new File("/")).redirectError(ProcessBuilder.Redirect.DISCARD);
        return Processes.run(builder, TIMEOUT)
                .filter(Processes.Exited::succeeded)
                .orElseThrow(
                        () -> new IOException("`" + String.join(" ", command) + "` has failed or does not respond"))
                .output();
    }
}
