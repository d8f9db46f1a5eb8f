package org.mfsha.moosefs.files;

import java.io.IOException;

/** Signals an invalid or inconsistent metadata file or changelog. The message identifies the file and the position. */
public class MetadataException extends IOException {
    private static final long serialVersionUID = 1L;

    /** Creates the exception with a message that describes the error and its location. */
    public MetadataException(String message) {
        super(message);
    }
}
