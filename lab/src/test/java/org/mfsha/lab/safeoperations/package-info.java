/** Tests that the status shows each fault, and that commands and settings do no harm. */
package org.mfsha.lab.safeoperations;
