/**
 * Bindings to the Linux interfaces that mfsha needs, using the Foreign Function and Memory API.
 *
 * <p>This package contains the shared building blocks, {@link org.mfsha.linux.NativeFunction} and
 * {@link org.mfsha.linux.FileDescriptor}, and process-level facilities such as the lease clock and protection against
 * swapping and the OOM killer. Subpackage {@code gate} blocks a process that reads at the end of a file. Subpackage
 * {@code net} handles ARP, TCP connection resets and firewall rules. Subpackage {@code zstd} provides compression.
 */
package org.mfsha.linux;
