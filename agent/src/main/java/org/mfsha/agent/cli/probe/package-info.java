/**
 * The application that {@code mfsha test-failover} runs on a mount.
 *
 * <p>{@link org.mfsha.agent.cli.probe.MountSource} checks that the mount belongs to this cluster.
 * {@link org.mfsha.agent.cli.probe.ProbeDirectory} owns the files and their removal.
 * {@link org.mfsha.agent.cli.probe.WriteProbe} writes them one after another, and measures each write. Any access to a
 * mount can hang, so it runs on another thread ({@code MountCall}), and the command waits for it with a timeout.
 */
package org.mfsha.agent.cli.probe;
