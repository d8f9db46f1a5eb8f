package org.mfsha.node.control;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.lang.reflect.Field;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.mfsha.node.status.RecordJson;

/** Fuzzes the JSON requests and replies of all operations. The first byte selects the operation. */
public final class OperationFuzzer {
    private static final List<OperationType<?, ?>> OPERATIONS = operations();

    private OperationFuzzer() {}

    public static void fuzzerTestOneInput(byte[] input) {
        if (input.length == 0) {
            return;
        }
        OperationType<?, ?> type = OPERATIONS.get(Byte.toUnsignedInt(input[0]) % OPERATIONS.size());
        try {
            Map<?, ?> members = Wire.parse(new String(input, 1, input.length - 1, StandardCharsets.UTF_8));
            RecordJson.read(Wire.Header.class, members);
            RecordJson.read(type.requestType(), members);
        } catch (IllegalArgumentException _) {
            // An invalid request, which OperationTable reports to the caller.
        }
        try {
            Wire.readReply(type, Wire.linesOf(new ByteArrayInputStream(input, 1, input.length - 1)), Caller.LOCAL);
        } catch (IOException | OperationException _) {
            // An invalid reply, or one that reports a failure.
        }
    }

    private static List<OperationType<?, ?>> operations() {
        List<OperationType<?, ?>> types = new ArrayList<>();
        for (Field field : Api.class.getFields()) {
            try {
                if (field.get(null) instanceof OperationType<?, ?> type) {
                    types.add(type);
                }
            } catch (IllegalAccessException e) {
                throw new LinkageError(e.getMessage(), e);
            }
        }
        return types;
    }
}
