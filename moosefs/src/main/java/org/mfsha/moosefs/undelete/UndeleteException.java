package org.mfsha.moosefs.undelete;

import java.io.IOException;

/** Reports that a request cannot be fulfilled. Nothing has been changed. The message may contain file names. */
public final class UndeleteException extends IOException {
    private static final long serialVersionUID = 1;

    UndeleteException(String message) {
        super(message);
    }
}
