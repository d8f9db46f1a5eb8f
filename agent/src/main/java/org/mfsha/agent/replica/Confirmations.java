package org.mfsha.agent.replica;

import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.Inet4Address;
import java.util.Arrays;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.mfsha.agent.cluster.Network;
import org.mfsha.agent.transport.Link;
import org.mfsha.core.NodeId;
import org.mfsha.core.replica.Leader;
import org.mfsha.linux.net.ConfirmationKey;
import org.mfsha.linux.net.Confirmer;

/**
 * Tells a leader at once which of its changes have arrived on this host: synchronous replication needs that. Thread-safe.
 */
final class Confirmations {
    /** Name of the request; its answer goes on as long as both want it. */
    static final String REQUEST = "confirmations";

    private static final Logger LOG = System.getLogger(Confirmations.class.getName());
    private static final long REPEAT_MILLIS = 1_000;

    private final Network network;
    private final Confirmer confirmer = new Confirmer();
    private Optional<Leader> followed = Optional.empty();
    private Optional<CountDownLatch> asked = Optional.empty();

    Confirmations(Network network) {
        this.network = network;
    }

    /**
     * What a leader asks with.
     *
     * @param link over which it wants the confirmations
     * @throws IOException for a link of IPv6: changes do not come straight from mfsmaster there
     */
    static byte[] question(NodeId leader, long epoch, ConfirmationKey key, Link link) throws IOException {
        if (!(link.local().getAddress() instanceof Inet4Address own)) {
            throw new IOException("it answers over IPv6 only");
        }
        var bytes = new ByteArrayOutputStream();
        var out = new DataOutputStream(bytes);
        out.writeUTF(leader.name());
        out.writeLong(epoch);
        out.writeLong(key.first());
        out.writeLong(key.second());
        out.write(own.getAddress());
        return bytes.toByteArray();
    }

    /** Notices what has arrived before anybody takes it. */
    Confirmer confirmer() {
        return confirmer;
    }

    /** This standby follows a leader from now on, or nobody: what it has is no other one's history. */
    synchronized void follow(Optional<Leader> leader) {
        followed = leader;
        dismiss();
        confirmer.stored(0);
    }

    /** Nobody is told anything any more, whoever asks, until this standby follows somebody again. */
    synchronized void end() {
        followed = Optional.empty();
        dismiss();
    }

    private void dismiss() {
        confirmer.stop();
        asked.ifPresent(CountDownLatch::countDown);
        asked = Optional.empty();
    }

    /**
     * Answers a leader until one of both does not want it any more: the port that the confirmations come from, and then a sign of
     * life each second. The answer is empty while this node does not follow that leader, as just after its start.
     */
    void answer(InputStream body, OutputStream response) throws IOException {
        var question = new DataInputStream(body);
        var leader = new NodeId(question.readUTF());
        long epoch = question.readLong();
        var key = new ConfirmationKey(question.readLong(), question.readLong());
        byte[] asking = question.readAllBytes();
        var over = new CountDownLatch(1);
        var out = new DataOutputStream(response);
        synchronized (this) {
            if (followed.filter(known -> known.id().equals(leader) && known.epoch() == epoch)
                    .isEmpty()) {
                return;
            }
            Link link = linkTo(leader, asking);
            dismiss();
            asked = Optional.of(over);
            out.writeInt(confirmer.start(link.local(), link.remote(), key));
        }
        try {
            do {
                out.writeByte(1);
                out.flush();
            } while (!over.await(REPEAT_MILLIS, TimeUnit.MILLISECONDS));
        } catch (IOException e) { // The leader asks again, if it still wants to know.
            LOG.log(Level.DEBUG, () -> leader + " does not listen any more: " + e.getMessage());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            end(over);
        }
    }

    /** @param address the leader's end of it; none from an agent that knows of one link only */
    private Link linkTo(NodeId leader, byte[] address) throws IOException {
        return network.linksTo(leader).all().stream()
                .filter(link -> address.length == 0
                        || Arrays.equals(link.remote().getAddress().getAddress(), address))
                .findFirst()
                .orElseThrow(() -> new IOException(
                        "this node does not know that address of " + leader + ": make CANDIDATES the same everywhere"));
    }

    private synchronized void end(CountDownLatch over) {
        if (asked.equals(Optional.of(over))) {
            dismiss();
        }
    }
}
