/** Tests that there are never two masters, and that only a suitable node takes over. */
package org.mfsha.lab.onemaster;
