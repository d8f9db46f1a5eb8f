package org.mfsha.lab;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;

/**
 * Slows down single activities of the chunkservers and of selected mounts. A race that needs a slow thread in MooseFS
 * is rare in a lab, but common on a loaded host. A preloaded library adds the delays, and counts them
 * ({@code lab/src/main/c/slow-peers.c}). Thread-safe.
 */
public final class SlowPeers {
    private static final List<Activity> ACTIVITIES = List.of(Activity.values());
    private static final int ACTIVITY_BYTES = 2 * Long.BYTES;

    /** The activities that can be slowed. Each delay lasts for between half of its limit and the whole limit. */
    public enum Activity {
        /** A mount removes pages from the kernel's cache, as if the kernel were still reading one of them. */
        INVALIDATIONS(400),
        /** A mount sends a block to a chunkserver, while it holds the lock of the chunk. */
        WRITERS(100),
        /** A mount requests data from a chunkserver, after it has looked up the chunk. */
        READERS(100),
        /** A chunkserver starts to read or write a chunk file. This delay and the next affect all jobs of a lab. */
        DISKS(10),
        /** A chunkserver confirms a read or a write. */
        REPLIES(10);

        private final long maxMillis;

        Activity(long maxMillis) {
            this.maxMillis = maxMillis;
        }
    }

    private SlowPeers() {}

    /** Returns the activities that a seed selects: the invalidations in three of four cases, the others in half. */
    public static Set<Activity> random(long seed) {
        var random = new SplittableRandom(seed).split(); // The site of a run depends on the same seed.
        Set<Activity> selected = EnumSet.noneOf(Activity.class);
        for (Activity activity : ACTIVITIES) {
            if (random.nextInt(4) < (activity == Activity.INVALIDATIONS ? 3 : 2)) {
                selected.add(activity);
            }
        }
        return selected;
    }

    /**
     * Slows exactly these activities. The first call must precede the start of the chunkservers. Later calls also
     * apply to running processes.
     */
    public static void set(Lab lab, Set<Activity> slowed) throws IOException {
        Path file = file(lab.spec());
        if (!Files.exists(file)) {
            Files.write(file, new byte[ACTIVITIES.size() * ACTIVITY_BYTES]);
            Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-rw-rw-"));
        }
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
            for (Activity activity : ACTIVITIES) {
                ByteBuffer limit = ByteBuffer.allocate(Long.BYTES).order(ByteOrder.nativeOrder());
                channel.write(limit.putLong(0, slowed.contains(activity) ? activity.maxMillis : 0), offset(activity));
            }
        }
    }

    /** Returns whether an activity of the chunkservers is slowed. */
    public static boolean slowsChunkservers(Lab lab) throws IOException {
        if (!Files.exists(file(lab.spec()))) {
            return false;
        }
        ByteBuffer limits = ByteBuffer.wrap(Files.readAllBytes(file(lab.spec())));
        return limits.getLong(offset(Activity.DISKS)) != 0 || limits.getLong(offset(Activity.REPLIES)) != 0;
    }

    /** Returns how often each activity has been delayed since the first call of {@link #set}. */
    public static Map<Activity, Long> delays(Lab lab) throws IOException {
        ByteBuffer content =
                ByteBuffer.wrap(Files.readAllBytes(file(lab.spec()))).order(ByteOrder.nativeOrder());
        Map<Activity, Long> delays = new EnumMap<>(Activity.class);
        ACTIVITIES.forEach(activity -> delays.put(activity, content.getLong(offset(activity) + Long.BYTES)));
        return delays;
    }

    /**
     * Checks that the library has taken effect. Call this after a workload has used a {@link #mount}.
     *
     * @throws LabException if one of the activities has never been delayed
     */
    public static void requireDelays(Lab lab, Set<Activity> slowed) throws IOException {
        Map<Activity, Long> delays = delays(lab);
        if (slowed.stream().anyMatch(activity -> delays.get(activity) == 0)) {
            throw new LabException("the activities " + slowed + " should be slow, but the numbers of delays are "
                    + delays + "; compare slow-peers.c with the calls of this MooseFS version");
        }
    }

    /** Like {@link Lab#mountTemporarily}, for a mount that {@link #set} affects. Other mounts are never slowed. */
    public static Lab.TemporaryMount mount(Lab lab, String client) throws IOException, InterruptedException {
        Host host = lab.host(client);
        Path directory = Files.createTempDirectory(host.directory(), "mnt");
        new Daemons(lab.spec()).mount(host, directory, launcher(lab.spec(), host), List.of());
        return new Lab.TemporaryMount(directory);
    }

    /** Returns the words that must precede a command to preload the library; none if nothing is slowed in this lab. */
    static List<String> launcher(LabSpec spec, Host host) {
        if (!Files.exists(file(spec))) {
            return List.of();
        }
        List<String> libraries = new ArrayList<>();
        libraries.add(
                LabNames.root().resolve("build/native/liblab-slow-peers.so").toString());
        HostFaults.library(host).ifPresent(library -> libraries.add(library.toString()));
        return List.of("env", "LD_PRELOAD=" + String.join(":", libraries), "MFSHA_LAB_SLOW=" + file(spec));
    }

    private static int offset(Activity activity) {
        return ACTIVITIES.indexOf(activity) * ACTIVITY_BYTES;
    }

    private static Path file(LabSpec spec) {
        return spec.directory().resolve("slow-peers");
    }
}
