package org.mfsha.core.external;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.Field;
import org.junit.jupiter.api.Test;
import org.mfsha.core.protocol.Action.VoterState;

final class ExternalStateTest {
    @Test
    void copyPreservesAllFields() throws IllegalAccessException {
        var state = new ExternalState(VoterState.INITIAL, 1);
        for (Field field : ExternalState.class.getDeclaredFields()) {
            if (field.getType() == boolean.class) {
                field.setBoolean(state, true);
            } else if (field.getType() == long.class) {
                field.setLong(state, 7);
            }
        }
        assertThat(state.copy()).usingRecursiveComparison().isEqualTo(state);
    }
}
