/**
 * The application that {@code mfsha test-failover} runs on a mount.
 *
 * <p>{@link org.mfsha.cli.probe.MountSource} checks that the mount belongs to this cluster.
 * {@link org.mfsha.cli.probe.ProbeDirectory} owns the files and their removal.
 * {@link org.mfsha.cli.probe.WriteProbe} writes them one after another, and measures each write. Any access to a
 * mount can hang, so it runs on another thread ({@code MountCall}), and the command waits for it with a timeout.
 *
 * <p><b>{@code mfsha test-failover} kills only mfsmaster.</b> A simulated loss of the host would need a frozen agent or
 * firewall rules, which an interrupted command could leave behind. After a single signal, there is nothing to undo. A
 * child process removes the test files, because a shutdown hook would not run after SIGKILL, and would block Ctrl-C
 * while the mount waits.
 */
package org.mfsha.cli.probe;
