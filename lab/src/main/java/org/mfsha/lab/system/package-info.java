/**
 * Wraps the operating system facilities that a lab uses: external commands, network namespaces, processes, mounts,
 * loop devices and listening sockets. This package is independent of MooseFS.
 *
 * <p>Processes enter a namespace through {@code nsenter --net=...}. {@code ip netns exec} would also give them a
 * private mount namespace, which would hide their FUSE mounts from all other processes.
 */
package org.mfsha.lab.system;
