package org.mfsha.moosefs.takeover.replay;

import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.moosefs.files.MetadataException;
import org.mfsha.moosefs.files.MetadataFile;
import org.mfsha.moosefs.files.ParsedEntry;
import org.mfsha.moosefs.layout.Fields;
import org.mfsha.moosefs.takeover.tracking.TolerantReader;
import org.mfsha.moosefs.takeover.tracking.Tracker;

/**
 * Detects changelog entries after which a standby computes other real sizes than the leader. The real size of a file
 * includes all its copies, and a quota can limit it.
 *
 * <p>mfsmaster stores the number of copies with each file when it loads a checkpoint. Its loop over all files, which a
 * standby does not run, updates that number without logging it (filesystem.c, fsnodes_check_realsize, 3.0.117 and
 * 4.59.2).
 *
 * <ul>
 *   <li>{@code SCSET} may change the copies of a storage class.
 *   <li>{@code AUTOARCH} (MooseFS 4) is replayed without resetting the file's {@code keepmode}, so a file that was
 *       taken out of the archive since the checkpoint counts as not archived. This can happen frequently, so the
 *       standby is reloaded for it only if a quota limits the real size.
 * </ul>
 *
 * <p>Unrecognized entries are assumed not to affect the real sizes. Not thread-safe.
 */
public final class RealSizeTracker implements Tracker {
    /**
     * The flags of a quota that limit the real size: QUOTA_FLAG_SREALSIZE and QUOTA_FLAG_HREALSIZE. The next two
     * constants are SCLASS_ARCH_MODE_REVERSIBLE and ARCHCTL_CLR. All are from MFSCommunication.h.
     */
    private static final long REAL_SIZE_LIMITS = 0x08 | 0x80;

    private static final long REVERSIBLE = 0x08;
    private static final long CLEAR_ARCHIVE = 0;

    /**
     * Matches the arguments of SCSET in MooseFS 3, starting at K, the number of copies to keep. The next pattern does
     * so for MooseFS 4 (storageclass.c, sclass_make_changelog).
     */
    private static final Pattern VERSION_3 = Pattern.compile(",K(\\d{1,3}),A(\\d{1,3}),");

    private static final Pattern VERSION_4 =
            Pattern.compile(",K\\((\\d{1,3}):[\\d:]+\\),A\\((\\d{1,3}):\\d+:(\\d{1,3}):\\d+\\)"
                    + ",T\\([\\d:]+\\),\\d+,\\((\\d{1,3}):(\\d{1,5}):");

    /** The layout of the section SCLA in MooseFS 3. */
    private static final int FORMAT_3 = 0x16;

    /**
     * The maximum number of directories with a quota on the real size that are tracked. The limit does little harm,
     * because only the existence of such a directory matters.
     */
    private static final int MAX_DIRECTORIES = 1_000;

    private static final long NONE = 0;

    /** The properties of a storage class that determine the real size of its files. */
    private record Copies(long keep, long archive, long erasureCoding) {}

    private final Map<Long, Copies> classes = new HashMap<>();
    private final Set<Long> limitedDirectories = new HashSet<>();

    /** The shortest time after which a file that has left the archive may return to it. */
    private long rearchiveSeconds = Long.MAX_VALUE;

    private long firstEntrySeconds = NONE;
    private long afterClassChange = NONE;
    private long afterRearchiving = NONE;

    private RealSizeTracker() {}

    /**
     * Creates a tracker from a checkpoint. If the storage classes cannot be read, the next change of each class is
     * assumed to change the real sizes.
     */
    public static RealSizeTracker from(MetadataFile checkpoint, TolerantReader reader) throws IOException {
        var tracker = new RealSizeTracker();
        boolean isVersion3 = checkpoint
                .section("SCLA")
                .filter(section -> section.format() == FORMAT_3)
                .isPresent();
        if (!reader.read(checkpoint, "SCLA", record -> tracker.readClass(record, isVersion3))) {
            tracker.classes.clear();
        }
        if (!reader.read(
                checkpoint, "QUOT", record -> tracker.setQuota(record.value("inode"), record.value("flags")))) {
            tracker.limitedDirectories.clear();
        }
        return tracker;
    }

    private void readClass(Fields record, boolean isVersion3) {
        classes.put(
                record.value("storage class"),
                new Copies(
                        record.value("labels for keeping"),
                        record.value("labels for archive"),
                        isVersion3 ? 0 : record.value("erasure coding for archive")));
        if (!isVersion3) {
            setArchiveRule(record.value("archive mode"), record.value("archive delay"));
        }
    }

    @Override
    public void accept(ParsedEntry entry) throws MetadataException {
        if (firstEntrySeconds == NONE) {
            firstEntrySeconds = entry.timestampSeconds();
        }
        switch (entry.operation().onSizes()) {
            case SET_CLASS -> setClass(entry);
            case COPY_CLASS ->
                classes.remove(
                        entry.numericResults().stream().skip(1).findFirst().orElse(NONE));
            case SET_QUOTA -> setQuota(entry.number(0), entry.number(2));
            case SET_ARCHIVE -> rearchiveSeconds = entry.number(2) == CLEAR_ARCHIVE ? 0 : rearchiveSeconds;
            case AUTO_ARCHIVE -> {
                boolean archived = entry.numericResults().stream().limit(1).anyMatch(chunks -> chunks > 0);
                if (archived && entry.timestampSeconds() - firstEntrySeconds >= rearchiveSeconds) {
                    afterRearchiving = entry.version() + 1;
                }
            }
            case NONE -> {}
        }
    }

    private void setClass(ParsedEntry entry) throws MetadataException {
        boolean isNew = entry.number(1) != 0;
        long id = entry.numericResult();
        Copies before = classes.remove(id);
        String arguments = String.join(",", entry.arguments());
        Matcher version4 = VERSION_4.matcher(arguments);
        Matcher version3 = VERSION_3.matcher(arguments);
        if (version4.find()) {
            classes.put(id, new Copies(number(version4, 1), number(version4, 2), number(version4, 3)));
            setArchiveRule(number(version4, 4), number(version4, 5));
        } else if (version3.find()) {
            classes.put(id, new Copies(number(version3, 1), number(version3, 2), 0));
        }
        if (!isNew && (before == null || !before.equals(classes.get(id)))) {
            afterClassChange = entry.version() + 1;
        }
    }

    private static long number(Matcher matcher, int group) {
        return Long.parseLong(matcher.group(group));
    }

    /**
     * Records a storage class's archive rule. If its archive mode is reversible, a write takes a file out of the
     * archive, and the file returns after the delay (fsnodes_checkarchmode).
     */
    private void setArchiveRule(long mode, long delayHours) {
        if ((mode & REVERSIBLE) != 0 && delayHours > 0) {
            rearchiveSeconds = Math.min(rearchiveSeconds, TimeUnit.HOURS.toSeconds(delayHours));
        }
    }

    private void setQuota(long inode, long flags) {
        if ((flags & REAL_SIZE_LIMITS) == 0) {
            limitedDirectories.remove(inode);
        } else if (limitedDirectories.size() < MAX_DIRECTORIES) {
            limitedDirectories.add(inode);
        }
    }

    @Override
    public void acceptUnknown(ChangelogEntry entry) {
        // Unrecognized entries are assumed not to affect the real sizes.
    }

    /**
     * Returns the lowest version of a checkpoint from which the standby must be reloaded to get the same real sizes as
     * the leader. Returns empty if they are already the same.
     */
    public OptionalLong requiredCheckpoint() {
        long version = Math.max(afterClassChange, limitedDirectories.isEmpty() ? NONE : afterRearchiving);
        return version == NONE ? OptionalLong.empty() : OptionalLong.of(version);
    }
}
