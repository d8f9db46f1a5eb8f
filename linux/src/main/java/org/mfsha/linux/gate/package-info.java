/**
 * Implements the gate, which blocks one process when it reads at the end of one file.
 *
 * <p>A standby's {@code mfsmaster -a} replays its changelog and opens its ports as soon as a read reaches the end of
 * that file. {@link org.mfsha.linux.gate.ReadGate} subscribes to permission events for the file (fanotify(7),
 * {@code FAN_ACCESS_PERM}). It allows every read before the end of the file, but delays a read at the end until the
 * file has grown or the standby is promoted.
 *
 * <pre>
 * ReadGate (thread-safe API) --> GateThread (responds to events) --> Fanotify (kernel interface)
 *                                                               \--> ReadPosition (/proc/PID/fdinfo)
 * </pre>
 *
 * <p>The design is free of races. The file only grows, so a read that is allowed because its position is before the end
 * always finds data. If the file grows after a read was blocked, the gate's thread is woken up and checks that read
 * again.
 *
 * <p>The writer of the file must follow these rules:
 * <ul>
 *   <li>Append only complete lines.
 *   <li>Append nothing until the process is blocked at the end of the file. mfsmaster first probes the start and the
 *       end of the file, and skips the file if it sees a partial line ({@code changelog_findlastversion}, changelog.c
 *       3.0.117).
 *   <li>The file may be empty. The first probe is then a read at the end, and blocks. The probing continues after the
 *       first append, so append nothing more until {@code awaitHeld} returns true.
 * </ul>
 */
package org.mfsha.linux.gate;
