package org.mfsha.agent.network.transport;

import java.util.Optional;

/** The type of a record, stored in the first byte of its plaintext. */
enum RecordType {
    /** An empty record that proves that the sender has the cluster key. */
    READY(0),
    /** The name of the request. */
    REQUEST(1),
    /** Part of a body. */
    DATA(2),
    /** Marks the end of a body. */
    END(3),
    /** The request failed. The content is the error message. */
    ERROR(4);

    private final byte code;

    RecordType(int code) {
        this.code = (byte) code;
    }

    byte code() {
        return code;
    }

    static Optional<RecordType> of(byte code) {
        for (RecordType type : values()) {
            if (type.code == code) {
                return Optional.of(type);
            }
        }
        return Optional.empty();
    }
}
