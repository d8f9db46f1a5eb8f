package org.mfsha.moosefs.recovery;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInput;
import java.io.DataInputStream;
import java.io.DataOutput;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.mfsha.moosefs.takeover.clients.RecordedChange;

/**
 * What a leader knows about the mounts that have not been recovered since its takeover, and what the changelog does not
 * show. The standbys fetch it, so that such a mount keeps its protections after the next takeover. Immutable.
 */
public record AbsentMounts(List<Mount> mounts) {
    /** The value if no mount is absent, or if the previous leader has reported none. */
    public static final AbsentMounts NONE = new AbsentMounts(List.of());

    /** The most bytes that {@link #encode} returns. It leaves out the mounts that do not fit. */
    public static final int MAX_BYTES = 4 << 20;

    /**
     * One absent mount.
     *
     * @param absentFor for how long its requests may have been failing
     * @param recorded the changes whose replies it may not have received, newest first
     * @param hasUnknownReservations whether it may have buffered appends whose offsets the leader does not know
     * @param overtakenFiles the inodes of the files in which its older writes must fail, because another mount has
     *     appended, or the takeover has undone the chunk
     */
    public record Mount(
            long session,
            Duration absentFor,
            List<RecordedChange> recorded,
            boolean hasUnknownReservations,
            Set<Long> overtakenFiles) {
        /** Copies the collections. */
        public Mount {
            recorded = List.copyOf(recorded);
            overtakenFiles = Set.copyOf(overtakenFiles);
        }
    }

    /** Copies the list. */
    public AbsentMounts {
        mounts = List.copyOf(mounts);
    }

    /** Returns the form in which a standby receives this value. */
    public byte[] encode() {
        var all = new ByteArrayOutputStream();
        for (Mount mount : mounts) {
            var one = new ByteArrayOutputStream();
            try (var out = new DataOutputStream(one)) {
                write(mount, out);
            } catch (IOException e) {
                throw new UncheckedIOException("could not encode the state of session " + mount.session, e);
            }
            if (all.size() + one.size() <= MAX_BYTES) {
                all.writeBytes(one.toByteArray());
            }
        }
        return all.toByteArray();
    }

    /**
     * Reverses {@link #encode}.
     *
     * @throws IOException if the bytes are truncated or malformed
     */
    public static AbsentMounts decode(byte[] bytes) throws IOException {
        var in = new DataInputStream(new ByteArrayInputStream(bytes));
        List<Mount> mounts = new ArrayList<>();
        while (in.available() > 0) {
            mounts.add(readMount(in));
        }
        return new AbsentMounts(mounts);
    }

    private static void write(Mount mount, DataOutput out) throws IOException {
        out.writeLong(mount.session);
        out.writeInt(Math.clamp(mount.absentFor.toMillis(), 0, Integer.MAX_VALUE));
        out.writeInt(mount.recorded.size());
        for (RecordedChange change : mount.recorded) {
            change.writeTo(out);
        }
        out.writeBoolean(mount.hasUnknownReservations);
        out.writeInt(mount.overtakenFiles.size());
        for (long inode : mount.overtakenFiles) {
            out.writeLong(inode);
        }
    }

    private static Mount readMount(DataInput in) throws IOException {
        long session = in.readLong();
        var absentFor = Duration.ofMillis(Math.max(0, in.readInt()));
        List<RecordedChange> recorded = new ArrayList<>();
        for (int left = in.readInt(); left > 0; left--) {
            recorded.add(RecordedChange.readFrom(in, session));
        }
        boolean hasUnknownReservations = in.readBoolean();
        Set<Long> files = new HashSet<>();
        for (int left = in.readInt(); left > 0; left--) {
            files.add(in.readLong());
        }
        return new Mount(session, absentFor, recorded, hasUnknownReservations, files);
    }
}
