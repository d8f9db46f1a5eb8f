package org.mfsha.agent.network.transport;

import java.io.IOException;
import java.io.InputStream;
import java.net.ProtocolException;

/**
 * Reads a request or reply body from DATA records, up to the END record. An ERROR record is thrown as a
 * {@link RemoteException}.
 */
final class RecordInput extends InputStream {
    private final EncryptedChannel channel;
    private final long maxBytes;
    private byte[] current = {};
    private int position;
    private long total;
    private boolean ended;

    RecordInput(EncryptedChannel channel, long maxBytes) {
        this.channel = channel;
        this.maxBytes = maxBytes;
    }

    @Override
    public int read() throws IOException {
        return fill() ? current[position++] & 0xFF : -1;
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
        if (length == 0) {
            return 0;
        }
        if (!fill()) {
            return -1;
        }
        int count = Math.min(length, current.length - position);
        System.arraycopy(current, position, target, offset, count);
        position += count;
        return count;
    }

    private boolean fill() throws IOException {
        while (position == current.length && !ended) {
            EncryptedChannel.Content content = channel.read();
            switch (content.type()) {
                case DATA -> acceptData(content.bytes());
                case END -> ended = true;
                case ERROR -> throw new RemoteException(content.text());
                case READY, REQUEST ->
                    throw new ProtocolException("unexpected " + content.type() + " record in a message body");
            }
        }
        return position < current.length;
    }

    private void acceptData(byte[] bytes) throws ProtocolException {
        total += bytes.length;
        if (total > maxBytes) {
            throw new ProtocolException("message body exceeds the limit of " + maxBytes + " bytes");
        }
        current = bytes;
        position = 0;
    }
}
