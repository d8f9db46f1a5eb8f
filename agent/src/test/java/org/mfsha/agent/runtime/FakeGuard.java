package org.mfsha.agent.runtime;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.lang.reflect.Proxy;
import java.nio.channels.Channels;
import java.nio.channels.Pipe;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Stream;

/**
 * Simulates a guard and its mfsmaster inside the test process; see {@code native/README.md} for the protocol. A command
 * is recorded on the thread that sends it. Thread-safe.
 */
final class FakeGuard extends Process {
    static final String PREFIX = "guard ";

    /** Higher than any real process ID. */
    private static final int UNUSED_PID = Integer.MAX_VALUE;

    private final CallLog calls;
    private final Pipe events = Pipe.open();
    private final Pipe output = Pipe.open();
    private final Map<String, Runnable> handlers = new ConcurrentHashMap<>();
    private final CountDownLatch exited = new CountDownLatch(1);

    FakeGuard(CallLog calls) throws IOException {
        this.calls = calls;
        report("started " + UNUSED_PID);
    }

    /** Replaces the guard's reaction to the next command with this name. */
    void onNext(String command, Runnable handler) {
        handlers.put(command, handler);
    }

    /** Sends an event to the agent. */
    void report(String event) {
        write(events, event);
    }

    /** Writes a line to mfsmaster's standard error. */
    void log(String line) {
        write(output, line);
    }

    /** Reports the exit of mfsmaster, and exits. */
    synchronized void exit(String status) {
        report("exited " + status);
        exited.countDown();
        try {
            output.sink().close();
            events.sink().close();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private synchronized void write(Pipe pipe, String line) {
        try {
            if (isAlive()) {
                pipe.sink().write(StandardCharsets.US_ASCII.encode(line + "\n"));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void handle(String command) throws IOException {
        if (!isAlive()) {
            throw new IOException("Broken pipe");
        }
        // The recovery's reload comes about a second after a takeover, at any point of a slow test.
        calls.add(Thread.currentThread().getName().equals("move-client-port") ? "move port" : PREFIX + command);
        String[] fields = command.split(" ", 2);
        Runnable handler = handlers.remove(fields[0]);
        if (handler != null) {
            handler.run();
            return;
        }
        switch (fields[0]) {
            case "serve", "resume" -> report("serving");
            case "shorten" -> report("shortened " + fields[1]);
            case "suspend" -> report("suspended command");
            case "kill" -> destroy();
            default -> {}
        }
    }

    @Override
    public OutputStream getOutputStream() {
        return new ByteArrayOutputStream() {
            @Override
            public void flush() throws IOException {
                String command = toString(StandardCharsets.US_ASCII).strip();
                reset();
                handle(command);
            }
        };
    }

    @Override
    public InputStream getInputStream() {
        return Channels.newInputStream(events.source());
    }

    @Override
    public InputStream getErrorStream() {
        return Channels.newInputStream(output.source());
    }

    @Override
    public boolean isAlive() {
        return exited.getCount() > 0;
    }

    @Override
    public int waitFor() throws InterruptedException {
        exited.await();
        return 0;
    }

    @Override
    public int exitValue() {
        if (isAlive()) {
            throw new IllegalThreadStateException("the guard is still running");
        }
        return 0;
    }

    @Override
    public void destroy() {
        exit("signal 9");
    }

    @Override
    public Stream<ProcessHandle> descendants() {
        return Stream.empty();
    }

    /** Returns a handle whose only method is {@code destroyForcibly}. */
    @Override
    public ProcessHandle toHandle() {
        return (ProcessHandle) Proxy.newProxyInstance(
                FakeGuard.class.getClassLoader(), new Class<?>[] {ProcessHandle.class}, (_, _, _) -> {
                    destroy();
                    return true;
                });
    }
}
