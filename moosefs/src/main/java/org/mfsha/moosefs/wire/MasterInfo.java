package org.mfsha.moosefs.wire;

/**
 * The fields of the reply to CLTOMA_INFO that are relevant to failover (matoclserv.c, matoclserv_info; 3.0.117 and
 * 4.59.2).
 *
 * @param version the master's MooseFS version
 * @param metaVersion the version of the next changelog entry; all earlier entries have been applied
 * @param savedInForeground whether the master could not fork for its last metadata save, and therefore blocked all
 *     requests while saving. A master that cannot save at all exits (metadata.c, meta_storeall)
 * @param totalBytes the size of the regular disks of all chunkservers, as the master has last added it up
 */
public record MasterInfo(MooseVersion version, long metaVersion, boolean savedInForeground, long totalBytes) {
    private static final int STORED_IN_FOREGROUND = 2;

    /** Describes a master without space. */
    public MasterInfo(MooseVersion version, long metaVersion, boolean savedInForeground) {
        this(version, metaVersion, savedInForeground, 0);
    }

    static MasterInfo parse(Packet packet, String peer) throws ProtocolException {
        PayloadReader in = new PayloadReader("info from " + peer, packet);
        MooseVersion version = MooseVersion.ofWire(in.i32());
        in.skip(3 * 8); // memory and CPU use
        long totalBytes = in.i64();
        in.skip(3 * 8 + 4 + 8 + 4 * 4); // further space, trash, node counts
        in.skip((version.hasExtendedReplies() ? 4 : 3) * 4); // chunk counts
        in.skip(4 + 4); // time and duration of the last save
        int lastSaveStatus = in.u8();
        in.skip(4 + 4 + 4); // state bytes, leader address, time of state change (used by the Pro edition)
        long metaVersion = in.nonNegative64("metadata version");
        return new MasterInfo(version, metaVersion, lastSaveStatus == STORED_IN_FOREGROUND, totalBytes);
    }
}
