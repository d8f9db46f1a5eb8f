/**
 * Runs complete MooseFS clusters on one machine, for tests and for interactive use. Such a cluster is called a
 * <em>lab</em>.
 *
 * <p>A lab consists of hosts: candidates {@code m1 m2 ...}, witnesses {@code w1 ...}, chunkservers {@code cs1 ...},
 * metaloggers {@code ml1 ...} and clients {@code client1 ...}. Each host is a network namespace {@code mfsha-LAB-HOST}
 * with an {@code eth0}, an address in 10.77.0.0/24, and its own directories and processes. A bridge in an additional
 * namespace, {@code mfsha-LAB-net}, connects the hosts. A lab has no route to the machine's network or to other labs,
 * so all labs use the same addresses. The daemons are real and unmodified.
 *
 * <p>{@link org.mfsha.lab.Lab} is the entry point: create a lab with {@code Lab.up}, inject faults, query the agents,
 * and remove the lab with {@code close()}. A lab outlives the process that created it, and {@code Lab.open} opens it by
 * name. {@code HostFiles} lists the settings that differ from MooseFS's defaults.
 *
 * <p>{@code Power} cuts and boots hosts. With a {@link org.mfsha.lab.HostDisk}, a power cut loses unsynced data.
 *
 * <p>In a {@link org.mfsha.lab.SmallSite}, the candidates have all roles. Its {@link org.mfsha.lab.SiteHistory} is
 * recorded in the lab's directory, so that the checks of every process know it.
 *
 * <p>{@link org.mfsha.lab.Installation} describes a lab with many generated files. {@link org.mfsha.lab.RecoveryWait}
 * waits until their chunks are registered, and {@code load.ColdLoad} measures the latency of operations on them.
 */
package org.mfsha.lab;
