/** Tests that the chunkservers keep the data that applications have written, and that mounts return it. */
package org.mfsha.lab.intactfiles;
