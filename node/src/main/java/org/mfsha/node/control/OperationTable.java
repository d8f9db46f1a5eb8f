package org.mfsha.node.control;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Consumer;
import org.mfsha.node.status.RecordJson;

/** Maps operation names to their implementations, and executes requests from any transport. Thread-safe. */
public final class OperationTable {
    private static final Logger LOG = System.getLogger(OperationTable.class.getName());

    private final Map<String, Entry<?, ?>> entries = new ConcurrentSkipListMap<>();
    private volatile Optional<String> refusal = Optional.empty();

    private record Entry<Q extends Record, R>(OperationType<Q, R> type, Operation<? super Q, R> operation) {
        /** Parses the arguments, and returns a task that executes the operation with them. */
        Task bind(Map<?, ?> members, Caller caller) {
            Q request = RecordJson.read(type.requestType(), members);
            return () -> operation.run(request, caller);
        }
    }

    private interface Task {
        Object run() throws OperationException, InterruptedException;
    }

    /**
     * Registers an operation and returns this table.
     *
     * @throws IllegalStateException if an operation with the same name is already registered
     */
    public <Q extends Record, R> OperationTable add(OperationType<Q, R> type, Operation<? super Q, R> operation) {
        if (entries.putIfAbsent(type.name(), new Entry<Q, R>(type, operation)) != null) {
            throw new IllegalStateException("operation " + type.name() + " is registered twice");
        }
        return this;
    }

    /** Sets the error message for all operations that are not registered. */
    public void refuseOthers(String reason) {
        refusal = Optional.of(reason);
    }

    /**
     * Executes the request on the given line. An invalid request and a failed operation result in an error reply.
     *
     * @param progress receives each progress line, if the client has requested them
     * @return the reply line
     */
    public String execute(String line, Consumer<String> progress) {
        String name;
        Task task;
        try {
            Map<?, ?> members = Wire.parse(line);
            Wire.Header header = RecordJson.read(Wire.Header.class, members);
            name = header.operation();
            Entry<?, ?> entry = entries.get(name);
            if (entry == null) {
                return Wire.failure(refusal.orElse(
                        "unknown operation " + name + "; this agent supports " + String.join(", ", entries.keySet())));
            }
            Caller caller = header.progress().orElse(false)
                    ? Caller.withProgress(message -> progress.accept(Wire.progress(message)))
                    : Caller.LOCAL;
            task = entry.bind(members, caller.onNode(header.origin().orElse("")));
        } catch (IllegalArgumentException e) {
            return Wire.failure("invalid request: " + e.getMessage());
        }
        return run(name, task);
    }

    private static String run(String name, Task task) {
        try {
            return Wire.success(task.run());
        } catch (OperationException e) {
            return Wire.failure(e.outcome());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return Wire.failure("the operation was interrupted: check `mfsha status`");
        } catch (RuntimeException e) {
            // Report the internal error to the user who ran the command.
            LOG.log(Level.ERROR, "operation " + name + " failed", e);
            return Wire.failure("internal error: " + e + "; see the agent's log for details");
        }
    }
}
