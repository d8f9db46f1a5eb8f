/**
 * Tests that installing, adopting, upgrading and removing mfsha work as the guides describe. Tests that need systemd
 * run on disposable copies of this system, which are booted in namespaces.
 */
package org.mfsha.lab.safesetup;
