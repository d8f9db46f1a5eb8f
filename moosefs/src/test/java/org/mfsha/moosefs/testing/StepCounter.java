package org.mfsha.moosefs.testing;

import java.io.IOException;
import java.io.InputStream;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassTransform;
import java.lang.classfile.instruction.BranchInstruction;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.constant.ClassDesc;
import java.lang.constant.ConstantDescs;

/**
 * Loads copies of mfsha's classes that count their branches and calls. That measures work without a clock. A loop
 * within the JDK counts only if it calls back into mfsha. Not thread-safe.
 */
public final class StepCounter extends ClassLoader {
    private static final String NAME = StepCounter.class.getName();
    private static long steps;

    /** Counts one step. The loaded classes call this. */
    public static void step() {
        steps++;
    }

    /** Returns the number of steps of an action of the loaded classes. */
    public static long count(Runnable action) {
        long before = steps;
        action.run();
        return steps - before;
    }

    @Override
    protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
        ClassLoader original = StepCounter.class.getClassLoader();
        if (!name.startsWith("org.mfsha.") || name.equals(NAME)) {
            return original.loadClass(name);
        }
        Class<?> loaded = findLoadedClass(name);
        if (loaded != null) {
            return loaded;
        }
        try (InputStream in = original.getResourceAsStream(name.replace('.', '/') + ".class")) {
            ClassFile format = ClassFile.of();
            byte[] counting = format.transformClass(
                    format.parse(in.readAllBytes()), ClassTransform.transformingMethodBodies((code, element) -> {
                        if (element instanceof BranchInstruction || element instanceof InvokeInstruction) {
                            code.invokestatic(ClassDesc.of(NAME), "step", ConstantDescs.MTD_void);
                        }
                        code.with(element);
                    }));
            return defineClass(name, counting, 0, counting.length);
        } catch (IOException e) {
            throw new ClassNotFoundException(name, e);
        }
    }
}
