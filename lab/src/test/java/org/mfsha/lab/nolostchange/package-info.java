/** Tests that a new leader has every confirmed change of the metadata, or reports the loss. */
package org.mfsha.lab.nolostchange;
