package org.mfsha.agent.network.requests;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.mfsha.agent.network.messages.PeerCodec;
import org.mfsha.moosefs.files.DurableFile.Content;
import org.mfsha.node.workers.Failures;
import org.mfsha.node.workers.Workers;

/**
 * Sends the replies to one request, each at once. The methods throw an {@link IOException} if the client has gone, or
 * the handler of the request has returned. Thread-safe.
 */
public final class ReplyWriter<R extends Record> {
    private final RequestType<?, R> type;

    @GuardedBy("this")
    private final OutputStream out;

    @GuardedBy("this")
    private boolean ended;

    ReplyWriter(RequestType<?, R> type, OutputStream out) {
        this.type = type;
        this.out = out;
    }

    /** Sends a reply. */
    public void send(R reply) throws IOException {
        write(PeerCodec.encode(type.reply(), reply));
    }

    /** Sends the last reply, followed by raw data of any length. */
    public synchronized void send(R reply, Content attachment) throws IOException {
        send(reply);
        attachment.writeTo(out);
    }

    /** Keeps the client from timing out, which it does after a few seconds of silence. */
    public void keepAlive() throws IOException {
        write(new byte[0]);
    }

    /**
     * Computes a reply in another thread, and sends it. Until then, sends a keep-alive every second. The work is never
     * interrupted.
     *
     * @throws IOException also if the work fails, or exceeds the timeout
     */
    public void sendWhenDone(Callable<R> work, Duration timeout) throws IOException, InterruptedException {
        var task = new FutureTask<>(work);
        Workers.startVirtual(type.name(), task::run);
        for (long seconds = 0; seconds < timeout.toSeconds(); seconds++) {
            try {
                send(task.get(1, TimeUnit.SECONDS));
                return;
            } catch (TimeoutException _) {
                keepAlive();
            } catch (ExecutionException e) {
                throw new IOException(Failures.causeMessage(e), e);
            }
        }
        throw new IOException("the request " + type.name() + " did not finish within " + timeout.toSeconds()
                + " s; check this node's log and its disk");
    }

    private synchronized void write(byte[] message) throws IOException {
        if (ended) {
            throw new IOException("the request " + type.name() + " has ended");
        }
        out.write(ByteBuffer.allocate(Integer.BYTES).putInt(message.length).array());
        out.write(message);
        out.flush();
    }

    /** Waits for a write in progress. This object does not use the stream afterwards. */
    synchronized void end() {
        ended = true;
    }
}
