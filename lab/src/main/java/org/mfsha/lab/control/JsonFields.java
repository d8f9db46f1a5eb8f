package org.mfsha.lab.control;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Reads the fields of a JSON object leniently: missing fields yield empty values, and unknown fields are ignored.
 *
 * @param map the object as returned by the parser
 */
public record JsonFields(Map<?, ?> map) {
    /** Wraps a parsed JSON value. A value that is not an object has no fields. */
    public static JsonFields of(Object json) {
        return new JsonFields(json instanceof Map<?, ?> map ? map : Map.of());
    }

    /** Returns a field as a string. An empty string counts as missing. */
    public Optional<String> text(String name) {
        return Optional.ofNullable(map.get(name)).map(Object::toString).filter(text -> !text.isEmpty());
    }

    /** Returns an integer field, or 0 if it is missing. */
    public long number(String name) {
        return map.get(name) instanceof Number number ? number.longValue() : 0;
    }

    /** Returns a numeric field, or empty if it is missing. */
    public Optional<Double> decimal(String name) {
        return map.get(name) instanceof Number number ? Optional.of(number.doubleValue()) : Optional.empty();
    }

    /** Returns an ISO 8601 timestamp as milliseconds since 1970, or 0 if it is missing. */
    public long instant(String name) {
        return text(name).map(Instant::parse).map(Instant::toEpochMilli).orElse(0L);
    }

    /** Returns whether a field is present and true. */
    public boolean flag(String name) {
        return Boolean.TRUE.equals(map.get(name));
    }

    /** Returns a nested object, or an empty object if it is missing. */
    public JsonFields object(String name) {
        return of(map.get(name));
    }

    /** Returns an array of objects, or an empty list if it is missing. */
    public List<JsonFields> objects(String name) {
        return map.get(name) instanceof List<?> list
                ? list.stream().map(JsonFields::of).toList()
                : List.of();
    }

    /** Returns an array of strings, or an empty list if it is missing. */
    public List<String> texts(String name) {
        return map.get(name) instanceof List<?> list
                ? list.stream().map(String::valueOf).toList()
                : List.of();
    }
}
