/**
 * Tests that the packages, the guides, the adoption, upgrades and leaving work as described. Tests that need systemd
 * run on disposable copies of this system, which are booted in namespaces.
 */
package org.mfsha.lab.safesetup;
