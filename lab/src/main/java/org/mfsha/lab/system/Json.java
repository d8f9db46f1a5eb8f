package org.mfsha.lab.system;

import java.util.Map;
import tools.jackson.core.type.TypeReference;
import tools.jackson.databind.json.JsonMapper;

/**
 * Converts between JSON text and maps, lists, strings, numbers and booleans. Invalid text causes a {@link
 * tools.jackson.core.JacksonException}. Thread-safe.
 */
public final class Json {
    private Json() {}

    /** Formats a value as one line, without a line terminator. */
    public static String toLine(Object value) {
        return JsonMapper.shared().writeValueAsString(value);
    }

    /** Formats a value with indentation. */
    public static String pretty(Object value) {
        return JsonMapper.shared().writerWithDefaultPrettyPrinter().writeValueAsString(value);
    }

    /** Parses an object. */
    public static Map<String, Object> parseObject(String text) {
        return JsonMapper.shared().readValue(text, new TypeReference<>() {});
    }
}
