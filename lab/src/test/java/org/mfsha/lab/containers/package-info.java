/**
 * Tests clusters in Docker and in unprivileged LXC containers, and compares their takeover times with those of a lab.
 *
 * <p>The script {@code engine} runs both container engines in a Debian system of their own. {@code ComposeCluster} is
 * the shipped compose file. {@code LxcCluster} replaces its three nodes with LXC containers that run systemd and the
 * Debian package. {@code ContainerScenarios} contains the tests that apply to both.
 *
 * <p>The names of the test classes end in {@code IT}, so Surefire runs them only on request: {@code make containers}.
 */
package org.mfsha.lab.containers;
