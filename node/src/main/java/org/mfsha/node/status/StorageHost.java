package org.mfsha.node.status;

/**
 * A host with chunkservers, and the space of their disks that are not marked for removal. Immutable.
 *
 * @param host the name of the node, or else the name in DNS, or else the address
 * @param chunkservers all its chunkservers that mfsmaster knows
 * @param unavailable how many of them are not connected, or have no working disk; their space is unknown
 * @param usedBytes the used space, in which each copy counts; rounded down to a multiple of 64 MiB
 * @param totalBytes the size of the disks
 */
public record StorageHost(String host, int chunkservers, int unavailable, long usedBytes, long totalBytes) {}
