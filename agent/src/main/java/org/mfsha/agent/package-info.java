/**
 * The daemon. Its packages follow a candidate's life: {@code standby}, {@code takeover}, {@code recovery} and
 * {@code leader}. {@code role} moves a node between these, and {@code runtime} connects and starts everything.
 * {@code ARCHITECTURE.md} describes all packages, and {@code ArchitectureTest} enforces their layers.
 */
package org.mfsha.agent;
