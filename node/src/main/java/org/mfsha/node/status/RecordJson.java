package org.mfsha.node.status;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.mfsha.moosefs.files.Printable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.type.TypeReference;
import tools.jackson.databind.json.JsonMapper;

/**
 * Converts records to and from JSON, by the rules of {@link RecordMapping}. Each record component becomes a member of
 * the same name, and an empty {@link java.util.Optional} is omitted. RPC requests and results, HTTP responses and files
 * all use this class, so a new component appears in all of them. The text is safe for a terminal, and keeps every
 * string exactly. Thread-safe.
 */
public final class RecordJson {
    private static final JsonMapper MAPPER = RecordMapping.configure(JsonMapper.builder(), RecordMapping.Layout.NAMED)
            .changeDefaultPropertyInclusion(inclusion -> inclusion.withValueInclusion(JsonInclude.Include.NON_ABSENT))
            .addModule(RecordMapping.writtenAs(Problem.class, ProblemJson.class, ProblemJson::of))
            .build();

    private RecordJson() {}

    /** Returns the external label of an enum constant, for example {@code not-compared} for {@code NOT_COMPARED}. */
    public static String label(Enum<?> constant) {
        return RecordMapping.label(constant.name());
    }

    /** Formats a record, a list, a map or a simple value as one line of JSON, without a line terminator. */
    public static String toLine(Object value) {
        return Printable.json(MAPPER.writeValueAsString(value));
    }

    /** Formats a value as indented JSON. */
    public static String pretty(Object value) {
        return Printable.json(MAPPER.writerWithDefaultPrettyPrinter().writeValueAsString(value));
    }

    /** Converts a record to a modifiable map, as if its JSON had been parsed. The keys are in component order. */
    public static Map<String, Object> toMap(Record record) {
        return MAPPER.convertValue(record, new TypeReference<>() {});
    }

    /**
     * Parses JSON text. With the type {@code Object}, the result consists of maps, lists, strings, numbers and
     * booleans.
     *
     * @throws IllegalArgumentException if the text is not JSON, or a member is missing or invalid
     */
    public static <R> R parse(Class<R> type, String json) {
        return checked(() -> MAPPER.readValue(json, type));
    }

    /**
     * Converts parsed JSON to a record or a string.
     *
     * @throws IllegalArgumentException if a member is missing or invalid
     */
    public static <R> R read(Class<R> type, @Nullable Object parsed) {
        return checked(() -> MAPPER.convertValue(parsed, type));
    }

    /**
     * Converts a parsed JSON array to a list of records.
     *
     * @throws IllegalArgumentException if the value is not an array, or an element is invalid
     */
    public static <R extends Record> List<R> readList(Class<R> type, @Nullable Object parsed) {
        return checked(
                () -> MAPPER.convertValue(parsed, MAPPER.getTypeFactory().constructCollectionType(List.class, type)));
    }

    private static <R> R checked(Supplier<@Nullable R> reading) {
        try {
            R value = reading.get();
            if (value == null) {
                throw new IllegalArgumentException("a JSON value is missing");
            }
            return value;
        } catch (JacksonException e) {
            throw new IllegalArgumentException(RecordMapping.describe(e), e);
        }
    }
}
