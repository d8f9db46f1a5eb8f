package org.mfsha.moosefs.simulation;

import java.io.IOException;
import java.io.InputStream;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassTransform;
import java.lang.classfile.MethodModel;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.constant.ConstantDescs;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongFunction;
import org.mfsha.moosefs.recovery.RecoveryPolicy;

/**
 * The recovery policy with one protection switched off. The product has no switches for this: the variant is a copy of
 * its bytecode in which one method ignores the result of a call.
 *
 * @param type the name of a class below the package of the policy, or of one in {@code takeover}
 * @param method the calling method; it includes its lambdas
 * @param call the name of a method that returns a boolean, optionally after the simple name of its class and a dot
 * @param result the value that replaces the result
 */
record Variant(String type, String method, String call, boolean result) {
    private static final String MODULE = "org.mfsha.moosefs.";

    private String className() {
        return type.startsWith("takeover.") ? MODULE + type : RecoveryPolicy.class.getPackageName() + "." + type;
    }

    /** Returns a function from a seed to its violation of the invariant, or else to the empty string. */
    @SuppressWarnings("unchecked") // Only the JDK's types can cross the class loader.
    LongFunction<String> load(Invariant invariant) throws ReflectiveOperationException {
        var loader = new Loader();
        loader.loadClass(className());
        var constructor = loader.loadClass(Runner.class.getName()).getDeclaredConstructor(String.class);
        constructor.setAccessible(true);
        return (LongFunction<String>) constructor.newInstance(invariant.name());
    }

    private record Runner(String invariant) implements LongFunction<String> {
        @Override
        public String apply(long seed) {
            return new Simulation(seed, true, Set.of(Invariant.valueOf(invariant)), false)
                    .findViolation()
                    .map(Throwable::getMessage)
                    .orElse("");
        }
    }

    private byte[] mutate(byte[] original) {
        var replaced = new AtomicInteger();
        byte[] mutated = ClassFile.of()
                .transformClass(
                        ClassFile.of().parse(original),
                        ClassTransform.transformingMethodBodies(this::isCaller, (code, element) -> {
                            code.with(element);
                            if (element instanceof InvokeInstruction invocation && isCall(invocation)) {
                                code.pop().loadConstant(result ? 1 : 0);
                                replaced.incrementAndGet();
                            }
                        }));
        if (replaced.get() == 0) {
            throw new IllegalStateException(type + "." + method + " no longer calls " + call);
        }
        return mutated;
    }

    private boolean isCaller(MethodModel candidate) {
        String name = candidate.methodName().stringValue();
        return name.equals(method) || name.startsWith("lambda$" + method + "$");
    }

    private boolean isCall(InvokeInstruction invocation) {
        String name = invocation.name().stringValue();
        return invocation.typeSymbol().returnType().equals(ConstantDescs.CD_boolean)
                && (name.equals(call) || (invocation.owner().asInternalName() + "." + name).endsWith("/" + call));
    }

    /** Defines the classes of this module anew, and shares everything else with the test. */
    private final class Loader extends ClassLoader {
        Loader() {
            super(Variant.class.getClassLoader());
        }

        @Override
        protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
            if (!name.startsWith(MODULE)) {
                return super.loadClass(name, resolve);
            }
            synchronized (getClassLoadingLock(name)) {
                Class<?> loaded = findLoadedClass(name);
                if (loaded != null) {
                    return loaded;
                }
                try (InputStream in = getResourceAsStream(name.replace('.', '/') + ".class")) {
                    if (in == null) {
                        throw new ClassNotFoundException(name);
                    }
                    byte[] bytes = name.equals(className()) ? mutate(in.readAllBytes()) : in.readAllBytes();
                    return defineClass(name, bytes, 0, bytes.length);
                } catch (IOException e) {
                    throw new ClassNotFoundException(name, e);
                }
            }
        }
    }
}
