/**
 * Implements the parts of the MooseFS wire protocol that are needed for failover.
 *
 * <p>Every message is a packet of type, length and payload, in big-endian byte order
 * ({@link org.mfsha.moosefs.wire.Packet}, {@link org.mfsha.moosefs.wire.PacketChannel}). Invalid input from a peer
 * causes a {@link org.mfsha.moosefs.wire.ProtocolException} that describes the error and its location. Lengths received
 * from a peer are always validated. Additional data sent by later MooseFS versions is skipped.
 *
 * <p>On the metalogger port, {@link org.mfsha.moosefs.wire.MetaloggerClient} receives changelog entries in real time,
 * and {@link org.mfsha.moosefs.wire.CheckpointDownload} downloads a checkpoint to start from. On the client port,
 * {@link org.mfsha.moosefs.wire.MasterProbe} queries the master's liveness, metadata version and chunkservers.
 *
 * <p>The implementation is based on MooseFS 3.0.117 and 4.59.2: mfscommon/MFSCommunication.h, mfsmaster/matomlserv.c
 * and mfsmaster/matoclserv.c.
 */
package org.mfsha.moosefs.wire;
