package org.mfsha.agent.runtime;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.MethodHandleProxies;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.MethodType;

/**
 * Installs a handler for SIGHUP, which reloads the configuration and would otherwise terminate the process. The only
 * available API is {@code sun.misc.Signal} (module {@code jdk.unsupported}). It is called by reflection to avoid a
 * compiler warning.
 */
final class SighupHandler {
    private static final Logger LOG = System.getLogger(SighupHandler.class.getName());

    private SighupHandler() {}

    /** @param action runs in a new thread for each signal */
    static void install(Runnable action) {
        try {
            Class<?> signal = Class.forName("sun.misc.Signal");
            Class<?> handler = Class.forName("sun.misc.SignalHandler");
            MethodHandle run = MethodHandles.lookup()
                    .findVirtual(Runnable.class, "run", MethodType.methodType(void.class))
                    .bindTo(action);
            Object proxy =
                    MethodHandleProxies.asInterfaceInstance(handler, MethodHandles.dropArguments(run, 0, signal));
            signal.getMethod("handle", signal, handler)
                    .invoke(null, signal.getConstructor(String.class).newInstance("HUP"), proxy);
        } catch (ReflectiveOperationException e) {
            LOG.log(
                    Level.WARNING,
                    "could not install the SIGHUP handler, so SIGHUP will "
                            + "terminate the agent; use `mfsha reload` instead",
                    e);
        }
    }
}
