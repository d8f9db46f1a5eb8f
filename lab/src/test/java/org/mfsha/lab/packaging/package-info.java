/**
 * Tests that install the Debian package on disposable copies of this system, booted in namespaces, and tests that run
 * the commands shown in the documentation and the Ansible role.
 */
package org.mfsha.lab.packaging;
