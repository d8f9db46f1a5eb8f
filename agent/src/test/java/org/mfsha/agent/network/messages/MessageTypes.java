package org.mfsha.agent.network.messages;

import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.mfsha.agent.network.requests.Requests;
import org.mfsha.node.status.ProblemId;

/** Finds the types of which the messages between agents consist. */
public final class MessageTypes {
    private MessageTypes() {}

    /** Returns the types of the datagrams, and of the bodies and replies of all requests. */
    public static List<Class<?>> roots() {
        Stream<Class<?>> requests = Requests.ALL.stream().flatMap(type -> Stream.of(type.body(), type.reply()));
        return Stream.concat(Stream.of(PeerMessage.class), requests).distinct().toList();
    }

    /**
     * Returns the parts of each record, enum and sealed interface that a message can contain: its components with their
     * types, its constants, or its subtypes. The key is the kind of the type, and its name without the package.
     */
    public static Map<String, List<String>> layout() {
        Map<String, List<String>> layout = new TreeMap<>();
        roots().forEach(root -> describe(root, layout));
        return layout;
    }

    private static void describe(Type type, Map<String, List<String>> layout) {
        if (type instanceof ParameterizedType generic) {
            Arrays.stream(generic.getActualTypeArguments()).forEach(argument -> describe(argument, layout));
        } else if (type instanceof Class<?> plain && plain.getName().startsWith("org.mfsha.")) {
            if (plain.isRecord()) {
                List<RecordComponent> components = List.of(plain.getRecordComponents());
                layout.put(
                        "record " + nameOf(plain),
                        components.stream()
                                .map(component -> nameOf(component.getGenericType()) + " " + component.getName())
                                .toList());
                components.forEach(component -> describe(component.getGenericType(), layout));
            } else if (plain.isEnum() && plain != ProblemId.class) { // A reader accepts unknown problem IDs.
                layout.put(
                        "enum " + nameOf(plain),
                        Arrays.stream(plain.getEnumConstants())
                                .map(constant -> ((Enum<?>) constant).name())
                                .toList());
            } else if (plain.isSealed()) {
                List<Class<?>> subtypes = List.of(plain.getPermittedSubclasses());
                layout.put(
                        "interface " + nameOf(plain),
                        subtypes.stream().map(Class::getSimpleName).toList());
                subtypes.forEach(subtype -> describe(subtype, layout));
            }
        }
    }

    private static String nameOf(Type type) {
        return type.getTypeName().replaceAll("\\b([a-z]+\\.)+", "").replace('$', '.');
    }
}
