package org.mfsha.lab.experiment;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import org.mfsha.lab.Host;
import org.mfsha.lab.HostFaults;
import org.mfsha.lab.HostKind;
import org.mfsha.lab.Lab;
import org.mfsha.lab.LabException;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.experiment.Scene.Role;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;

/** Faults of disks, and a disk of its own under everything that an agent and its mfsmaster write, so that it can have them. */
final class DiskFaults {
    private static final String SIZE = "2G"; // sparse: what is not written takes no room
    private static final String MEMORY_SIZE = "512M";
    private static final Duration END_LIMIT = Duration.ofSeconds(20);

    /** What somebody may have removed since the disk was full. */
    private static final long FREE_BYTES_AT_MOST = 1 << 20;

    private static final String FILL = "cd \"$0\" && {"
            + " fallocate -l $(( $(df --output=avail -B1 . | tail -n 1) )) filler1;"
            + " dd if=/dev/zero of=filler2 bs=64k; dd if=/dev/zero of=filler3 bs=1k; true; } 2>/dev/null";

    private static final String NEWEST = "cd \"$0\"; cd \"$(ls | LC_ALL=C sort | tail -n 1)\"; ";
    private static final String SHORTEN = "truncate -s $(($(stat -c %s $1) * $2 / 100)) $1";

    private DiskFaults() {}

    /** The kinds of faults that can be made here: a disk that hangs needs a free loop device. */
    static List<Kind> possible(Collection<Kind> kinds) throws IOException, InterruptedException {
        boolean hangs = Commands.attempt(List.of("losetup", "--find")).exit() == 0;
        return kinds.stream()
                .filter(kind -> hangs || kind != Kind.DISK_HANGS)
                .sorted()
                .toList();
    }

    /** Mounts the disks in a lab in which nothing runs yet. The lab's removal takes them away. */
    static void mount(Lab lab) throws IOException, InterruptedException {
        HostFaults.enable(lab);
        for (Host host : lab.hosts()) {
            if (host.hasAgent()) {
                String image = host.directory().resolve("disk").toString();
                String store = host.var("mfsha").toString();
                Commands.run("truncate", "-s", SIZE, image);
                Commands.run("mkfs.ext4", "-q", "-m", "0", "-E", "nodiscard", image);
                if (Commands.attempt(List.of("mount", "-o", "loop", image, store))
                                .exit()
                        != 0) {
                    // No loop device is free.
                    Commands.run("mount", "-t", "tmpfs", "-o", "size=" + MEMORY_SIZE, "disk", store);
                }
                if (host.kind() == HostKind.CANDIDATE) {
                    Commands.run("chown", "--reference=" + host.var("mfs"), store);
                }
                Files.deleteIfExists(host.var("mfsha").resolve("lost+found"));
            }
        }
    }

    /** Removes what nobody removes but the administrator: files that were set aside. What is being written now is left. */
    static void tidy(Lab lab) throws IOException, InterruptedException {
        for (Host host : lab.hosts(HostKind.CANDIDATE)) {
            Path archive = host.var("mfsha").resolve("archive");
            if (Files.isDirectory(archive)) {
                Commands.attempt(List.of("find", archive.toString(), "-mindepth", "1", "-delete"));
            }
        }
    }

    /** Not a byte is free where the agent and its mfsmaster write. What ended of it is started again afterwards. */
    static Fault full(Role role) {
        return new Fault(
                "the disk under agent and mfsmaster of " + role + " is full",
                scene -> {
                    Path disk = scene.host(role).var("mfsha");
                    Commands.run("sh", "-c", FILL, disk.toString());
                    long free = Files.getFileStore(disk).getUsableSpace();
                    if (free > FREE_BYTES_AT_MOST) {
                        throw new LabException(disk + " still has " + free + " free bytes");
                    }
                },
                scene -> {
                    for (int filler = 1; filler <= 3; filler++) {
                        Files.deleteIfExists(scene.host(role).var("mfsha").resolve("filler" + filler));
                    }
                    scene.lab().start(scene.name(role));
                });
    }

    static Fault slow(Role role, long fsyncMillis) {
        return new Fault(
                "each fsync on " + role + " takes " + fsyncMillis + " ms",
                scene -> HostFaults.delayFsync(scene.host(role), Duration.ofMillis(fsyncMillis)),
                scene -> HostFaults.delayFsync(scene.host(role), Duration.ZERO));
    }

    /** The disk answers no write any more, as storage does that is lost behind a network. */
    static Fault hangs(Role role) {
        return new Fault(
                "the disk under agent and mfsmaster of " + role + " hangs",
                scene -> freeze(scene, role, "--freeze"),
                scene -> {
                    freeze(scene, role, "--unfreeze");
                    scene.lab().start(scene.name(role));
                });
    }

    private static void freeze(Scene scene, Role role, String how) throws IOException, InterruptedException {
        scene.run(role, "fsfreeze", how, scene.host(role).var("mfsha").toString());
    }

    /** What is wrong with a file. All of it can be told from the file alone; MooseFS's files have no checksums. */
    enum Damage {
        /** The changelog ends in the middle of a line, long before its end. */
        TORN_CHANGELOG("changelog.0.mfs", SHORTEN),
        /** The last block of the changelog was never written: zeros, as after a loss of power. */
        ZEROED_CHANGELOG(
                "changelog.0.mfs",
                "size=$(stat -c %s $1); truncate -s $((size > 4096 ? size - 4096 : 0)) $1; truncate -s $size $1"),
        /** Something that is no change follows the last line. */
        GARBAGE_IN_CHANGELOG("changelog.0.mfs", "printf 'neither a change nor a line end' >>$1"),
        /** The base ends early. */
        TRUNCATED_BASE("metadata.mfs.back", SHORTEN);

        private final String file;
        private final String script;

        Damage(String file, String script) {
            this.file = file;
            this.script = script;
        }
    }

    /**
     * The standby crashes and finds a file of its newest image damaged, if it has a whole one.
     *
     * @param percent how much is left of a file that ends early
     */
    static Fault damagedImage(Damage damage, int percent) {
        return new Fault(
                "STANDBY crashes and finds damage: "
                        + damage.name().toLowerCase(Locale.ROOT).replace('_', ' '),
                scene -> {
                    Lab lab = scene.lab();
                    lab.kill(scene.standby(), ProcessSelector.ALL);
                    Await.until(
                            "end of everything on " + scene.standby(),
                            END_LIMIT,
                            () -> lab.processes(scene.standby(), ProcessSelector.ALL)
                                    .isEmpty());
                    String images = scene.host(Role.STANDBY)
                            .var("mfsha")
                            .resolve("images")
                            .toString();
                    String script = NEWEST + "[ ! -e $1 ] || { " + damage.script + "; }";
                    Commands.run("sh", "-e", "-c", script, images, damage.file, Integer.toString(percent));
                },
                scene -> scene.lab().start(scene.standby()));
    }
}
