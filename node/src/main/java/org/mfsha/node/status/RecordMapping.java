package org.mfsha.node.status;

import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.Nulls;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.mfsha.node.workers.Failures;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.DatabindException;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JavaType;
import tools.jackson.databind.MapperFeature;
import tools.jackson.databind.SerializationContext;
import tools.jackson.databind.cfg.CoercionAction;
import tools.jackson.databind.cfg.CoercionInputShape;
import tools.jackson.databind.cfg.EnumFeature;
import tools.jackson.databind.cfg.MapperBuilder;
import tools.jackson.databind.cfg.MapperConfig;
import tools.jackson.databind.deser.std.StdConvertingDeserializer;
import tools.jackson.databind.exc.InvalidTypeIdException;
import tools.jackson.databind.exc.ValueInstantiationException;
import tools.jackson.databind.introspect.Annotated;
import tools.jackson.databind.introspect.AnnotatedClass;
import tools.jackson.databind.introspect.AnnotatedMember;
import tools.jackson.databind.introspect.JacksonAnnotationIntrospector;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.ser.std.StdConvertingSerializer;
import tools.jackson.databind.type.LogicalType;
import tools.jackson.databind.type.TypeFactory;
import tools.jackson.databind.util.Converter;

/**
 * Configures Jackson with the rules by which records are written and read. {@link RecordJson} and the messages between
 * agents share these rules, so a new record or component needs no code of its own:
 *
 * <ul>
 *   <li>Only the components of a record are written, in the order of their declaration.
 *   <li>A reader ignores components that it does not know. It requires all others, except those of type {@link
 *       Optional}.
 *   <li>A reader calls the canonical constructor, which validates the values. It never converts between texts, numbers
 *       and booleans.
 *   <li>An enum constant is written as its {@link #label}. An unknown label is an error, unless the enum has a {@code
 *       JsonEnumDefaultValue}.
 *   <li>A value of a sealed interface is preceded by the simple name of its class.
 * </ul>
 */
public final class RecordMapping {
    private RecordMapping() {}

    /** The way in which a reader recognizes the components of a record. */
    public enum Layout {
        /** A record is an object, whose members have the names of the components. */
        NAMED,
        /** A record is an array, which is much shorter. A new component must therefore be the last. */
        POSITIONAL
    }

    /** Applies the rules to a builder, and returns it. */
    public static <B extends MapperBuilder<?, B>> B configure(B builder, Layout layout) {
        return builder.annotationIntrospector(new Rules(layout))
                .enable(MapperFeature.INFER_RECORD_GETTERS_FROM_COMPONENTS_ONLY)
                .disable(MapperFeature.SORT_PROPERTIES_ALPHABETICALLY, MapperFeature.ALLOW_COERCION_OF_SCALARS)
                .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES, DeserializationFeature.ACCEPT_FLOAT_AS_INT)
                .enable(DeserializationFeature.FAIL_ON_NULL_CREATOR_PROPERTIES)
                .changeDefaultNullHandling(_ -> JsonSetter.Value.forContentNulls(Nulls.FAIL))
                .withCoercionConfig(
                        LogicalType.Textual,
                        text -> text.setCoercion(CoercionInputShape.Integer, CoercionAction.Fail)
                                .setCoercion(CoercionInputShape.Float, CoercionAction.Fail)
                                .setCoercion(CoercionInputShape.Boolean, CoercionAction.Fail))
                .enumNamingStrategy((_, _, name) -> label(name))
                .disable(EnumFeature.READ_ENUMS_USING_TO_STRING, EnumFeature.WRITE_ENUMS_USING_TO_STRING)
                .enable(
                        EnumFeature.FAIL_ON_NUMBERS_FOR_ENUMS,
                        EnumFeature.READ_UNKNOWN_ENUM_VALUES_USING_DEFAULT_VALUE);
    }

    /** Returns the label for the name of an enum constant, such as {@code not-compared} for {@code NOT_COMPARED}. */
    static String label(String name) {
        return name.toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /** Returns a module that writes each value of a type as a value of another type. */
    public static <T, S> SimpleModule writtenAs(Class<T> type, Class<S> substitute, Function<T, S> conversion) {
        return new SimpleModule(type.getName())
                .addSerializer(type, new StdConvertingSerializer(new Conversion<>(type, substitute, conversion)));
    }

    /**
     * Returns a module that writes and reads each value of a type as a value of another type.
     *
     * @param back throws {@link IllegalArgumentException} for an invalid value
     */
    public static <T, S> SimpleModule mappedAs(
            Class<T> type, Class<S> substitute, Function<T, S> conversion, Function<S, T> back) {
        return writtenAs(type, substitute, conversion)
                .addDeserializer(type, new StdConvertingDeserializer<>(new Conversion<>(substitute, type, back)));
    }

    /** Describes why input was rejected. Jackson's own message is not used, because it can quote a secret. */
    public static String describe(JacksonException failure) {
        String path = failure.getPath().stream()
                .map(JacksonException.Reference::getPropertyName)
                .filter(Objects::nonNull)
                .collect(Collectors.joining("."));
        String otherVersion = "; the data may come from a different version of mfsha";
        return switch (failure) {
            case ValueInstantiationException invalid ->
                "invalid " + invalid.getType().getRawClass().getSimpleName() + ": " + Failures.causeMessage(invalid);
            case InvalidTypeIdException unknown -> "unknown message type " + unknown.getTypeId() + otherVersion;
            case DatabindException _
            when failure.getCause() instanceof IllegalArgumentException refusal -> Failures.message(refusal);
            case DatabindException _ ->
                (path.isEmpty() ? "the value" : "the member " + path) + " is missing or invalid" + otherVersion;
            default -> "the data is malformed or truncated";
        };
    }

    /** Supplies what Jackson would otherwise read from annotations on each record. */
    private static final class Rules extends JacksonAnnotationIntrospector {
        private final Layout layout;

        Rules(Layout layout) {
            this.layout = layout;
        }

        @Override
        public Boolean hasRequiredMarker(MapperConfig<?> config, AnnotatedMember member) {
            return member.getRawType() != Optional.class;
        }

        @Override
        public JsonFormat.@Nullable Value findFormat(MapperConfig<?> config, Annotated annotated) {
            boolean isRecord = annotated instanceof AnnotatedClass type
                    && type.getRawType().isRecord();
            return isRecord && layout == Layout.POSITIONAL ? JsonFormat.Value.forShape(JsonFormat.Shape.ARRAY) : null;
        }

        @Override
        public JsonTypeInfo.@Nullable Value findPolymorphicTypeInfo(MapperConfig<?> config, Annotated annotated) {
            boolean isSealed = annotated instanceof AnnotatedClass type
                    && type.getRawType().isInterface()
                    && type.getRawType().isSealed();
            return isSealed
                    ? JsonTypeInfo.Value.construct(
                            JsonTypeInfo.Id.SIMPLE_NAME, JsonTypeInfo.As.WRAPPER_ARRAY, null, null, false, null, null)
                    : null;
        }
    }

    private record Conversion<I, O>(Class<I> input, Class<O> output, Function<I, O> function)
            implements Converter<I, O> {
        @Override
        public O convert(DeserializationContext context, I value) {
            return function.apply(value);
        }

        @Override
        public O convert(SerializationContext context, I value) {
            return function.apply(value);
        }

        @Override
        public JavaType getInputType(TypeFactory types) {
            return types.constructType(input);
        }

        @Override
        public JavaType getOutputType(TypeFactory types) {
            return types.constructType(output);
        }
    }
}
