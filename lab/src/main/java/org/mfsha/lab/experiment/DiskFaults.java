package org.mfsha.lab.experiment;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import org.mfsha.lab.Host;
import org.mfsha.lab.HostFaults;
import org.mfsha.lab.HostKind;
import org.mfsha.lab.Lab;
import org.mfsha.lab.LabException;
import org.mfsha.lab.ProcessSelector;
import org.mfsha.lab.experiment.Topology.Role;
import org.mfsha.lab.system.Await;
import org.mfsha.lab.system.Commands;

/** Injects disk faults. The lab's nodes need a {@link org.mfsha.lab.HostDisk} and {@link HostFaults}. */
final class DiskFaults {
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(20);

    /** The tolerance for space that other processes free after the disk has been filled. */
    private static final long MAX_FREE_BYTES = 1 << 20;

    /** XFS refuses to allocate all its free space at once. */
    private static final String FILL_SCRIPT = "cd \"$0\" && {"
            + " fallocate -l $(( $(df --output=avail -B1 . | tail -n 1) - (4 << 20) )) filler1;"
            + " dd if=/dev/zero of=filler2 bs=64k; dd if=/dev/zero of=filler3 bs=1k; true; } 2>/dev/null";

    private static final String CD_TO_NEWEST_REPLICA = "cd \"$0\"; cd \"$(ls | LC_ALL=C sort | tail -n 1)\"; ";
    private static final String TRUNCATE_SCRIPT = "truncate -s $(($(stat -c %s $1) * $2 / 100)) $1";

    private DiskFaults() {}

    /**
     * Empties each candidate's archive directory, whose quarantined files only an operator would delete. Failures
     * caused by concurrent writes are ignored.
     */
    static void clearArchives(Lab lab) throws IOException, InterruptedException {
        for (Host host : lab.hosts(HostKind.CANDIDATE)) {
            Path archive = host.var("mfsha").resolve("archive");
            if (Files.isDirectory(archive)) {
                Commands.tryRun(List.of("find", archive.toString(), "-mindepth", "1", "-delete"));
            }
        }
    }

    /**
     * Fills the disk of the agent and its mfsmaster completely. Reverting the fault restarts any process that has
     * exited.
     */
    static Fault full(Role role) {
        return new Fault(
                "the data disk of " + role + " is full",
                topology -> {
                    Path disk = topology.host(role).var("mfsha");
                    Commands.run("sh", "-c", FILL_SCRIPT, disk.toString());
                    long free = Files.getFileStore(disk).getUsableSpace();
                    if (free > MAX_FREE_BYTES) {
                        throw new LabException(disk + " could not be filled: it still has " + free + " free bytes");
                    }
                },
                topology -> {
                    for (int filler = 1; filler <= 3; filler++) {
                        Files.deleteIfExists(topology.host(role).var("mfsha").resolve("filler" + filler));
                    }
                    // A later power cut must not restore the files.
                    Commands.run("sync", topology.host(role).var("mfsha").toString());
                    topology.lab().start(topology.name(role));
                });
    }

    static Fault slow(Role role, long fsyncMillis) {
        return new Fault(
                "each fsync on " + role + " takes " + fsyncMillis + " ms",
                topology -> HostFaults.delayFsync(topology.host(role), Duration.ofMillis(fsyncMillis)),
                topology -> HostFaults.delayFsync(topology.host(role), Duration.ZERO));
    }

    /** Blocks all writes to the disk, like network storage that has become unreachable. */
    static Fault hang(Role role) {
        return new Fault(
                "the data disk of " + role + " hangs", topology -> fsfreeze(topology, role, "--freeze"), topology -> {
                    fsfreeze(topology, role, "--unfreeze");
                    topology.lab().start(topology.name(role));
                });
    }

    private static void fsfreeze(Topology topology, Role role, String option) throws IOException, InterruptedException {
        topology.run(role, "fsfreeze", option, topology.host(role).var("mfsha").toString());
    }

    /**
     * A kind of damage to a replica's file. Each kind is detectable from the file alone; MooseFS's files have no
     * checksums.
     */
    enum Damage {
        /** The changelog is truncated in the middle of a line, well before its original end. */
        TORN_CHANGELOG("changelog.0.mfs", TRUNCATE_SCRIPT),
        /** The last block of the changelog contains only zeros, as if a power failure had prevented the write. */
        ZEROED_CHANGELOG(
                "changelog.0.mfs",
                "size=$(stat -c %s $1); truncate -s $((size > 4096 ? size - 4096 : 0)) $1; truncate -s $size $1"),
        /** The last line is followed by bytes that are not a changelog entry. */
        GARBAGE_IN_CHANGELOG("changelog.0.mfs", "printf 'neither a change nor a line end' >>$1"),
        /** The checkpoint is truncated. */
        TRUNCATED_CHECKPOINT("metadata.mfs.back", TRUNCATE_SCRIPT);

        private final String file;
        private final String script;

        Damage(String file, String script) {
            this.file = file;
            this.script = script;
        }
    }

    /**
     * Kills all processes on the standby and damages a file of its newest replica, if it has a complete one.
     *
     * @param percent the share of a truncated file that remains
     */
    static Fault damagedReplica(Damage damage, int percent) {
        return new Fault(
                "STANDBY crashes and its replica is damaged: "
                        + damage.name().toLowerCase(Locale.ROOT).replace('_', ' '),
                topology -> {
                    Lab lab = topology.lab();
                    lab.kill(topology.standby(), ProcessSelector.ALL);
                    Await.until(
                            "exit of all processes on " + topology.standby(),
                            STOP_TIMEOUT,
                            () -> lab.processes(topology.standby(), ProcessSelector.ALL)
                                    .isEmpty());
                    String replicas = topology.host(Role.STANDBY)
                            .var("mfsha")
                            .resolve("replicas")
                            .toString();
                    String script = CD_TO_NEWEST_REPLICA + "[ ! -e $1 ] || { " + damage.script + "; }";
                    Commands.run("sh", "-e", "-c", script, replicas, damage.file, Integer.toString(percent));
                },
                topology -> topology.lab().start(topology.standby()));
    }
}
