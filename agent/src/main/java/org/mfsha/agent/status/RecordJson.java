package org.mfsha.agent.status;

import java.lang.reflect.Constructor;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.time.Instant;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import tools.jackson.jr.ob.JSON;

/**
 * Records as JSON has them, and back: a member for each component, none for an empty {@link Optional}. So what commands are
 * answered, what HTTP tells and what is kept in files has one form, and a new component is a new member everywhere.
 *
 * <p>Components may be text, {@code int}, {@code long}, {@code boolean}, {@link Instant}s (ISO 8601), enums (as words: {@code not-compared}),
 * records, and lists and {@link Optional}s of these. Thread-safe.
 */
public final class RecordJson {
    private RecordJson() {}

    /** Members in the order of the components. */
    public static Map<String, Object> toMap(Record record) {
        Map<String, Object> members = new LinkedHashMap<>();
        for (RecordComponent component : record.getClass().getRecordComponents()) {
            Object value = valueOf(component, record);
            if (!value.equals(Optional.empty())) {
                members.put(component.getName(), plain(value));
            }
        }
        return members;
    }

    private static Object valueOf(RecordComponent component, Record record) {
        try {
            Method accessor = component.getAccessor();
            accessor.setAccessible(true); // Of a record that only its package knows.
            return accessor.invoke(record);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("cannot read " + component + " of " + record.getClass(), e);
        }
    }

    /** Records, or a list of them, as text over several lines. */
    public static String pretty(Object value) {
        return JSON.std.with(JSON.Feature.PRETTY_PRINT_OUTPUT).asString(plain(value));
    }

    private static Object plain(Object value) {
        return switch (value) {
            case Optional<?> known -> plain(known.orElseThrow());
            case List<?> values -> values.stream().map(RecordJson::plain).toList();
            case Record record -> toMap(record);
            case Enum<?> constant -> word(constant);
            case Instant time -> time.toString();
            default -> value;
        };
    }

    /** The word for a constant: {@code not-compared} for {@code NOT_COMPARED}. */
    public static String word(Enum<?> constant) {
        return constant.name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /**
     * The record that some parsed JSON is. Members without a component are ignored: a newer mfsha may tell more.
     *
     * @throws IllegalArgumentException saying what is missing, or of another kind
     */
    public static <R extends Record> R read(Class<R> type, Object parsed) {
        Map<?, ?> members = expect(Map.class, type.getSimpleName(), parsed);
        RecordComponent[] components = type.getRecordComponents();
        Object[] values = Arrays.stream(components)
                .map(component ->
                        value(component.getGenericType(), component.getName(), members.get(component.getName())))
                .toArray();
        try {
            Constructor<R> constructor = type.getDeclaredConstructor(
                    Arrays.stream(components).map(RecordComponent::getType).toArray(Class<?>[]::new));
            constructor.setAccessible(true);
            return constructor.newInstance(values);
        } catch (InvocationTargetException e) {
            throw new IllegalArgumentException(
                    "no " + type.getSimpleName() + ": " + e.getCause().getMessage(), e);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("cannot make a " + type, e);
        }
    }

    private static Object value(Type type, String name, Object value) {
        if (type instanceof ParameterizedType generic) {
            Type element = generic.getActualTypeArguments()[0];
            return generic.getRawType() == Optional.class
                    ? Optional.ofNullable(value)
                            .filter(known -> !saysNothing(element, known))
                            .map(known -> value(element, name, known))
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
        if (kind == boolean.class) { // Files of earlier agents have nothing where none was ever true.
            return value != null && expect(Boolean.class, name, value);
        }
        if (kind == Instant.class) {
            return value instanceof Number millis
                    ? Instant.ofEpochMilli(millis.longValue())
                    : Instant.parse(expect(String.class, name, value));
        }
        if (kind.isEnum()) {
            return constant(kind, name, expect(String.class, name, value));
        }
        return kind.isRecord() ? read(kind.asSubclass(Record.class), value) : expect(kind, name, value);
    }

    /** Files of earlier agents have times as milliseconds, and an empty text or 0 where nothing is known. */
    private static boolean saysNothing(Type type, Object value) {
        return value.equals("") || (type == Instant.class && value instanceof Number millis && millis.longValue() == 0);
    }

    private static Object constant(Class<?> type, String name, String word) {
        return Arrays.stream(type.getEnumConstants())
                .filter(constant -> word((Enum<?>) constant).equals(word))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException(word + " is no known " + name));
    }

    private static <T> T expect(Class<T> type, String name, Object value) {
        if (!type.isInstance(value)) {
            throw new IllegalArgumentException((value == null ? "there is no " + name : name + " is no " + kindOf(type))
                    + ": is it of another version of mfsha?");
        }
        return type.cast(value);
    }

    private static String kindOf(Class<?> type) {
        return type == Map.class
                ? "object"
                : type == String.class ? "text" : type.getSimpleName().toLowerCase(Locale.ROOT);
    }
}
