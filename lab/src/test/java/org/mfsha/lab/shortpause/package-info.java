/** Tests that applications notice a takeover only as a short pause: their sessions, locks and requests survive it. */
package org.mfsha.lab.shortpause;
