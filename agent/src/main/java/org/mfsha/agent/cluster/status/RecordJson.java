package org.mfsha.agent.cluster.status;

import java.lang.reflect.Constructor;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.mfsha.agent.workers.Failures;
import tools.jackson.core.JacksonException;
import tools.jackson.jr.ob.JSON;

/**
 * Converts records to and from JSON. Each record component becomes a member of the same name, and an empty
 * {@link Optional} is omitted. RPC requests and results, HTTP responses and files all use this mapping, so a new
 * component appears in all of them.
 *
 * <p>Supported component types are {@code String}, {@code int}, {@code long}, {@code boolean}, {@link Instant} (ISO
 * 8601), enums (as labels such as {@code not-compared}), records, and lists and {@link Optional}s of these.
 * Thread-safe.
 */
public final class RecordJson {
    /**
     * The components of each record type. {@link Class#getRecordComponents} returns new accessors on every call, and
     * the first use of an accessor is slow.
     */
    private static final ClassValue<List<RecordComponent>> COMPONENTS = new ClassValue<>() {
        @Override
        protected List<RecordComponent> computeValue(Class<?> type) {
            List<RecordComponent> components = List.of(type.getRecordComponents());
            // The record may be package-private.
            components.forEach(component -> component.getAccessor().setAccessible(true));
            return components;
        }
    };

    private RecordJson() {}

    /** Converts a record to a map whose keys are in component order. */
    public static Map<String, Object> toMap(Record record) {
        if (record instanceof Problem problem) {
            return toMap(ProblemJson.of(problem));
        }
        Map<String, Object> members = new LinkedHashMap<>();
        for (RecordComponent component : COMPONENTS.get(record.getClass())) {
            Object value = valueOf(component, record);
            if (!value.equals(Optional.empty())) {
                members.put(component.getName(), toJsonValue(value));
            }
        }
        return members;
    }

    private static Object valueOf(RecordComponent component, Record record) {
        try {
            return component.getAccessor().invoke(record);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("could not read component " + component + " of " + record.getClass(), e);
        }
    }

    /** Formats a record, or a list of records, as indented JSON. */
    public static String pretty(Object value) {
        return JSON.std.with(JSON.Feature.PRETTY_PRINT_OUTPUT).asString(toJsonValue(value));
    }

    /** Converts a value of any supported type to maps, lists, strings, numbers and booleans. */
    public static Object toJsonValue(Object value) {
        return switch (value) {
            case Optional<?> optional -> toJsonValue(optional.orElseThrow());
            case List<?> values -> values.stream().map(RecordJson::toJsonValue).toList();
            case Record record -> toMap(record);
            case Enum<?> constant -> label(constant);
            case Instant time -> time.toString();
            default -> value;
        };
    }

    /** Returns the external label of an enum constant, for example {@code not-compared} for {@code NOT_COMPARED}. */
    public static String label(Enum<?> constant) {
        return constant.name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /**
     * Converts parsed JSON to a record. Unknown members are ignored, because a newer version of mfsha may send more of
     * them.
     *
     * @throws IllegalArgumentException if a member is missing or has the wrong type
     */
    public static <R extends Record> R read(Class<R> type, @Nullable Object parsed) {
        if (type == Problem.class) {
            return type.cast(read(ProblemJson.class, parsed).toProblem());
        }
        Map<?, ?> members = expect(Map.class, type.getSimpleName(), parsed);
        List<RecordComponent> components = COMPONENTS.get(type);
        Object[] values = components.stream()
                .map(component ->
                        value(component.getGenericType(), component.getName(), members.get(component.getName())))
                .toArray();
        try {
            Constructor<R> constructor = type.getDeclaredConstructor(
                    components.stream().map(RecordComponent::getType).toArray(Class<?>[]::new));
            constructor.setAccessible(true);
            return constructor.newInstance(values);
        } catch (InvocationTargetException e) {
            throw new IllegalArgumentException("invalid " + type.getSimpleName() + ": " + Failures.causeMessage(e), e);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("could not instantiate " + type, e);
        }
    }

    /**
     * Parses JSON text as a record.
     *
     * @throws IllegalArgumentException if the text is not valid
     */
    public static <R extends Record> R parse(Class<R> type, String json) {
        try {
            return read(type, JSON.std.anyFrom(json));
        } catch (DateTimeException | JacksonException e) {
            throw new IllegalArgumentException("invalid JSON for " + type.getSimpleName(), e);
        }
    }

    /**
     * Converts a parsed JSON array to a list of records.
     *
     * @throws IllegalArgumentException if the value is not an array, or an element is invalid
     */
    public static <R extends Record> List<R> readList(Class<R> type, @Nullable Object parsed) {
        List<?> elements = expect(List.class, "the list of " + type.getSimpleName(), parsed);
        return elements.stream().map(element -> read(type, element)).toList();
    }

    /**
     * Returns a parsed JSON string.
     *
     * @throws IllegalArgumentException if the value is not a string
     */
    public static String readText(@Nullable Object parsed) {
        return expect(String.class, "the message", parsed);
    }

    private static Object value(Type type, String name, @Nullable Object value) {
        if (type instanceof ParameterizedType generic) {
            Type element = generic.getActualTypeArguments()[0];
            return generic.getRawType() == Optional.class
                    ? Optional.ofNullable(value).map(present -> value(element, name, present))
                    : ((List<?>) expect(List.class, name, value))
                            .stream().map(each -> value(element, name, each)).toList();
        }
        Class<?> kind = (Class<?>) type;
        if (kind == long.class || kind == Long.class) {
            return expect(Number.class, name, value).longValue();
        }
        if (kind == int.class) {
            return expect(Number.class, name, value).intValue();
        }
        if (kind == boolean.class) {
            return expect(Boolean.class, name, value);
        }
        if (kind == Instant.class) {
            return Instant.parse(expect(String.class, name, value));
        }
        if (kind.isEnum()) {
            return enumConstant(kind, name, expect(String.class, name, value));
        }
        return kind.isRecord() ? read(kind.asSubclass(Record.class), value) : expect(kind, name, value);
    }

    private static Object enumConstant(Class<?> type, String name, String label) {
        return Arrays.stream(type.getEnumConstants())
                .filter(constant -> label((Enum<?>) constant).equals(label))
                .map(Object.class::cast)
                .findFirst()
                // Only an agent of another release than the installed one can list an unknown problem.
                .or(() -> type == ProblemId.class ? Optional.of(ProblemId.AGENT_OUTDATED) : Optional.empty())
                .orElseThrow(() -> new IllegalArgumentException("unknown value '" + label + "' for " + name));
    }

    private static <T> T expect(Class<T> type, String name, @Nullable Object value) {
        if (!type.isInstance(value)) {
            throw new IllegalArgumentException((value == null
                            ? "JSON member " + name + " is missing"
                            : "JSON value of " + name + " is not of type " + jsonTypeName(type))
                    + "; the data may come from a different version of mfsha");
        }
        return type.cast(value);
    }

    private static String jsonTypeName(Class<?> type) {
        return type == Map.class
                ? "object"
                : type == String.class ? "string" : type.getSimpleName().toLowerCase(Locale.ROOT);
    }
}
