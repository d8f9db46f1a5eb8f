package org.mfsha.agent.network.messages;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.net.Inet4Address;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;
import org.mfsha.core.history.Position;
import org.mfsha.moosefs.files.ChangelogEntry;
import org.mfsha.node.config.SettingsFile;
import org.mfsha.node.config.SharedConfig;
import org.mfsha.node.status.KnownMetalogger;

/**
 * Generates messages with random content from their types, so that a new message or field is tested without further
 * code. The same seed yields the same messages.
 */
public final class RandomMessages {
    /** A record's constructor rejects some values, so it gets this many random combinations. */
    private static final int ATTEMPTS = 10_000;

    private static final int MAX_ELEMENTS = 3;
    private static final int MAX_TEXT_CHARS = 12;

    private final Random random;

    public RandomMessages(long seed) {
        this.random = new Random(seed);
    }

    /** Returns a random value of a type. */
    public <T> T of(Class<T> type) {
        return type.cast(next(type));
    }

    private Object next(Type type) {
        return type instanceof ParameterizedType generic ? container(generic) : plain((Class<?>) type);
    }

    private Object container(ParameterizedType type) {
        Type[] arguments = type.getActualTypeArguments();
        List<Object> elements = Stream.generate(() -> next(arguments[0]))
                .limit(random.nextInt(MAX_ELEMENTS + 1))
                .toList();
        if (type.getRawType() == Map.class) {
            Map<Object, Object> map = new HashMap<>();
            elements.forEach(key -> map.put(key, next(arguments[1])));
            return map;
        }
        if (type.getRawType() == Optional.class) {
            return elements.stream().findFirst();
        }
        return type.getRawType() == Set.class ? new HashSet<>(elements) : elements;
    }

    private Object plain(Class<?> type) {
        if (type == SharedConfig.class) {
            Map<SettingsFile, String> texts = new HashMap<>();
            Arrays.stream(SettingsFile.values()).forEach(file -> texts.put(file, text()));
            return new SharedConfig(random.nextLong(Long.MAX_VALUE), texts);
        }
        if (type == KnownMetalogger.class) {
            List<Integer> ports = List.of(random.nextInt(1 << Short.SIZE));
            return new KnownMetalogger(address().getHostAddress(), ports, of(Position.class), of(Instant.class));
        }
        if (type.isRecord()) {
            return record(type);
        }
        if (type.isEnum()) {
            return oneOf(type.getEnumConstants());
        }
        return switch (type.getSimpleName()) {
            case "long", "Long" -> random.nextLong() >> random.nextInt(Long.SIZE);
            case "int", "Integer" -> random.nextInt() >> random.nextInt(Integer.SIZE);
            case "boolean", "Boolean" -> random.nextBoolean();
            case "String" -> text();
            case "byte[]" -> bytes();
            case "Duration" -> Duration.ofNanos(random.nextLong(Long.MAX_VALUE));
            case "Instant" -> Instant.ofEpochSecond(random.nextInt(), random.nextInt(1_000_000_000));
            case "Inet4Address" -> address();
            case "InetSocketAddress" -> new InetSocketAddress(address(), random.nextInt(1 << Short.SIZE));
            case "ChangelogEntry" -> new ChangelogEntry(1 + random.nextInt(1_000), "1|CREATE(\u00e4\u00ff)");
            default -> {
                if (!type.isSealed()) {
                    throw new IllegalArgumentException("a message cannot contain a value of " + type);
                }
                yield next(oneOf(type.getPermittedSubclasses()));
            }
        };
    }

    private Object record(Class<?> type) {
        RecordComponent[] components = type.getRecordComponents();
        Class<?>[] types =
                Arrays.stream(components).map(RecordComponent::getType).toArray(Class<?>[]::new);
        for (int attempt = 1; ; attempt++) {
            try {
                return type.getConstructor(types)
                        .newInstance(Arrays.stream(components)
                                .map(component -> next(component.getGenericType()))
                                .toArray());
            } catch (ReflectiveOperationException e) {
                if (attempt == ATTEMPTS || !(e instanceof InvocationTargetException)) {
                    throw new IllegalStateException("could not create a valid " + type, e);
                }
            }
        }
    }

    private <T> T oneOf(T[] choices) {
        return choices[random.nextInt(choices.length)];
    }

    private Inet4Address address() {
        return Inet4Address.ofLiteral(Integer.toUnsignedString(random.nextInt()));
    }

    private byte[] bytes() {
        byte[] bytes = new byte[random.nextInt(MAX_TEXT_CHARS)];
        random.nextBytes(bytes);
        return bytes;
    }

    /** Returns letters, or any characters including NUL and those whose encoding takes several bytes. */
    private String text() {
        boolean letters = random.nextBoolean();
        return random.ints(random.nextInt(MAX_TEXT_CHARS), letters ? 'a' : 0, letters ? 'z' : Character.MIN_SURROGATE)
                .collect(StringBuilder::new, StringBuilder::appendCodePoint, StringBuilder::append)
                .toString();
    }
}
