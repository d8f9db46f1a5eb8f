package org.mfsha.moosefs.wire;

import java.net.Inet4Address;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;

/**
 * The chunkservers known to the master, whether connected or not (csdb.c, csdb_servlist_data).
 *
 * <p>The metadata (section CSDB) contains every chunkserver that has ever registered and has not been removed. A
 * promoted master therefore lists the expected chunkservers as disconnected until they reconnect. A chunkserver counts
 * as connected as soon as its registration <em>starts</em> (matocsserv.c, csdb_new_connection). This list does not show
 * whether it has reported all its chunks; see {@link ChunkProgress}.
 *
 * @param servers the real chunkservers
 * @param placeholders the entries of {@link PlaceholderChunkserver}s, which no other method considers
 */
public record ChunkserverList(List<Chunkserver> servers, List<Chunkserver> placeholders) {
    /** The default of CSSERV_LISTEN_PORT, at which a chunkserver accepts clients and other chunkservers. */
    public static final int DEFAULT_PORT = 9422;

    private static final int ENTRY_BYTES = 69;
    private static final int LONGER_ENTRY_BYTES = ENTRY_BYTES + 4;

    /** Copies the lists. */
    public ChunkserverList {
        servers = List.copyOf(servers);
        placeholders = List.copyOf(placeholders);
    }

    /** Creates a list without placeholders. */
    public ChunkserverList(List<Chunkserver> servers) {
        this(servers, List.of());
    }

    /** The space that a chunkserver has reported. An operator marks a disk for removal in mfshdd.cfg(5). */
    public enum Disks {
        /** It is not connected, has not finished scanning a disk yet, or has lost all disks. */
        NONE,
        /** It has regular disks, and no chunk on a disk that is marked for removal. */
        REGULAR,
        /** It has regular disks, and chunks on a disk that is marked for removal. */
        SOME_MARKED,
        /** All its disks are marked for removal. */
        ALL_MARKED;

        /** Returns whether it has a disk that may receive new copies. */
        public boolean hasRegular() {
            return this == REGULAR || this == SOME_MARKED;
        }
    }

    /**
     * A chunkserver in the list.
     *
     * @param address the dotted IPv4 address with which it registered
     * @param port the port at which it accepts clients
     * @param version its MooseFS version; 0.0.0 if it is not connected
     * @param connected whether its registration has started and its connection is still open
     * @param maintenance whether an operator has put it into MooseFS's chunkserver maintenance mode
     * @param disks the kinds of its disks
     * @param labels its labels, with bit 0 for A; 0 if it is not connected
     * @param full whether its regular disks have too little space for mfsmaster to put further copies there
     * @param totalBytes the size of its regular disks
     * @param usedBytes their used space
     */
    public record Chunkserver(
            String address,
            int port,
            MooseVersion version,
            boolean connected,
            boolean maintenance,
            Disks disks,
            int labels,
            boolean full,
            long totalBytes,
            long usedBytes) {
        /** Creates a chunkserver that is not full, without labels or a size. */
        public Chunkserver(
                String address, int port, MooseVersion version, boolean connected, boolean maintenance, Disks disks) {
            this(address, port, version, connected, maintenance, disks, 0, false, 0, 0);
        }

        /** Returns {@code ADDRESS:PORT}, which identifies the chunkserver. */
        public String endpoint() {
            return address + ":" + port;
        }

        /** Returns the address at which it accepts clients. */
        public InetSocketAddress socketAddress() {
            return new InetSocketAddress(Inet4Address.ofLiteral(address), port);
        }
    }

    /** Returns the chunkservers whose copies the master cannot know, because they are absent or have no disk yet. */
    public List<Chunkserver> unusable() {
        return servers.stream()
                .filter(server -> !server.connected() || server.disks() == Disks.NONE)
                .toList();
    }

    /** Returns whether every chunkserver that is not in maintenance is connected. */
    public boolean allConnected() {
        return servers.stream().allMatch(server -> server.connected() || server.maintenance());
    }

    /**
     * Decodes the master's reply.
     *
     * @param masterVersion the master's version, which is needed because the payload length may fit both layouts
     */
    static ChunkserverList parse(Packet packet, MooseVersion masterVersion, String peer) throws ProtocolException {
        String context = "chunkserver list from " + peer;
        int entryBytes = masterVersion.hasExtendedReplies() ? LONGER_ENTRY_BYTES : ENTRY_BYTES;
        if (packet.payload().length % entryBytes != 0) {
            throw new ProtocolException(context + ": payload length " + packet.payload().length
                    + " is not a multiple of the entry size " + entryBytes);
        }
        PayloadReader in = new PayloadReader(context, packet);
        List<Chunkserver> servers = new ArrayList<>();
        List<Chunkserver> placeholders = new ArrayList<>();
        while (in.remaining() > 0) {
            Chunkserver entry = parseEntry(in, masterVersion.hasExtendedReplies());
            (entry.port() == PlaceholderChunkserver.PORT ? placeholders : servers).add(entry);
        }
        return new ChunkserverList(servers, placeholders);
    }

    private static Chunkserver parseEntry(PayloadReader in, boolean hasTwoAddresses) throws ProtocolException {
        int flagsAndVersion = in.i32();
        int flags = flagsAndVersion >>> 24;
        MooseVersion version = MooseVersion.ofWire(flagsAndVersion & 0xff_ffff);
        String address = Ipv4.dotted(in.i32());
        in.skip(hasTwoAddresses ? 4 : 0); // the address as mapped for the requester (multilan.c)
        int port = in.i32() >>> Short.SIZE; // followed by the id
        long used = in.i64();
        long total = in.i64();
        // matocsserv.c: a replication needs 1 % of free space, and a new chunk needs room for itself.
        boolean full = total != 0 && total - used <= Math.max(total / 100, MooseConstants.CHUNK_BYTES);
        Disks disks = parseDisks(in, total != 0);
        in.skip(4 + 4 + 4); // errors, load, grace
        int labels = in.i32();
        in.skip(1); // removal status
        return new Chunkserver(
                address, port, version, (flags & 1) == 0, (flags & 2) != 0, disks, labels, full, total, used);
    }

    private static Disks parseDisks(PayloadReader in, boolean regular) throws ProtocolException {
        in.skip(4 + 8); // chunks, and the used space of the disks that are marked for removal
        boolean marked = in.i64() != 0;
        boolean hasMarkedChunks = in.i32() != 0;
        if (regular) {
            return hasMarkedChunks ? Disks.SOME_MARKED : Disks.REGULAR;
        }
        return marked ? Disks.ALL_MARKED : Disks.NONE;
    }
}
