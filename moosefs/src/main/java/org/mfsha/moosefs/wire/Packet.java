package org.mfsha.moosefs.wire;

/**
 * A message of the MooseFS protocol, consisting of a type and a payload (MFSCommunication.h, 3.0.117 and 4.59.2). The
 * payload is not copied and must not be modified afterwards.
 */
@SuppressWarnings("ArrayRecordComponent") // Packets are never compared, and a copy per changelog entry would be costly.
public record Packet(int type, byte[] payload) {
    /** {@code ANTOAN_NOP}: a keep-alive. */
    public static final int NOP = 0;

    /** {@code ANTOAN_FORCE_TIMEOUT}: {@code seconds:16}, the timeout that the master applies, at least 10 s. */
    public static final int FORCE_TIMEOUT = 5;

    /**
     * {@code ANTOAN_GET_VERSION}: {@code msgid:32}. Supported on every port; the reply is queued in order with other
     * packets.
     */
    public static final int GET_VERSION = 10;

    /** {@code ANTOAN_VERSION}: {@code msgid:32 version:32 text}. */
    public static final int VERSION = 11;

    /** {@code ANTOMA_REGISTER}: registers a metalogger. */
    public static final int REGISTER = 50;

    /** {@code MATOAN_METACHANGES_LOG}: a changelog entry, or a notification that the changelog was rotated. */
    public static final int METACHANGES_LOG = 51;

    /** {@code MATOAN_MASTER_ACK}: {@code lacksEntries:8 version:32}, the reply of MooseFS 4 to {@link #REGISTER}. */
    public static final int METALOGGER_ACK = 52;

    /** {@code ANTOMA_DOWNLOAD_START}: {@code file:8}. */
    public static final int DOWNLOAD_START = 60;

    /** {@code MATOAN_DOWNLOAD_INFO}: {@code size:64}, or a single byte if the download is refused. */
    public static final int DOWNLOAD_INFO = 61;

    /** {@code ANTOMA_DOWNLOAD_REQUEST}: {@code offset:64 length:32}. */
    public static final int DOWNLOAD_REQUEST = 62;

    /** {@code MATOAN_DOWNLOAD_DATA}: {@code offset:64 length:32 crc:32 data}. */
    public static final int DOWNLOAD_DATA = 63;

    /** {@code ANTOMA_DOWNLOAD_END}: the file may be closed. */
    public static final int DOWNLOAD_END = 64;

    /** {@code CLTOMA_CSERV_LIST}: requests the list of chunkservers. */
    public static final int CSERV_LIST = 500;

    /** {@code MATOCL_CSERV_LIST}: a record for each chunkserver (csdb.c). */
    public static final int CSERV_LIST_REPLY = 501;

    /** {@code CLTOMA_SESSION_LIST}: with an empty payload, requests the list of connected clients. */
    public static final int SESSION_LIST = 508;

    /** {@code MATOCL_SESSION_LIST}: a record for each client (sessions.c). */
    public static final int SESSION_LIST_REPLY = 509;

    /** {@code CLTOMA_SCLASS_INFO}: requests the storage classes with their numbers of chunks. */
    public static final int SCLASS_INFO = 542;

    /** {@code CLTOMA_INFO}: requests overall statistics and the metadata version. */
    public static final int INFO = 510;

    /** {@code MATOCL_INFO}: the master's statistics; see {@link MasterInfo}. */
    public static final int INFO_REPLY = 511;

    /** {@code CLTOMA_CHUNKS_MATRIX}: with an empty payload, requests all tables of chunk counts. */
    public static final int CHUNKS_MATRIX = 516;

    /** {@code MATOCL_CHUNKS_MATRIX}: a byte of progress flags, then tables. */
    public static final int CHUNKS_MATRIX_REPLY = 517;

    /** {@code CLTOMA_CSSERV_COMMAND}: {@code command:8 ip:32 port:16}. */
    public static final int CSSERV_COMMAND = 524;

    /** {@code CLTOMA_SESSION_COMMAND}: {@code command:8 session:32}. */
    public static final int SESSION_COMMAND = 526;

    /** {@code CLTOMA_LIST_OPEN_FILES}: {@code session:32}. */
    public static final int LIST_OPEN_FILES = 532;

    /** {@code CLTOMA_LIST_ACQUIRED_LOCKS}: {@code inode:32}. */
    public static final int LIST_LOCKS = 534;

    /** {@code CLTOMA_MASS_RESOLVE_PATHS}: {@code inode:32}, repeated. */
    public static final int RESOLVE_PATHS = 536;

    /** Returns a packet without a payload. */
    public static Packet empty(int type) {
        return new Packet(type, new byte[0]);
    }

    @Override
    public String toString() {
        return "packet type " + type + " of " + payload.length + " bytes";
    }
}
