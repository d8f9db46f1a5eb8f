package org.mfsha.moosefs.undelete;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.mfsha.moosefs.wire.InodeReply;
import org.mfsha.moosefs.wire.InodeRequest;
import org.mfsha.moosefs.wire.RootSession;

/** Executes the requests for many items, without a round trip for each, and with few requests in memory. */
final class Batches {
    private static final int ITEMS = 200;

    private Batches() {}

    /** Receives the replies for an item, in the order of its requests. */
    interface Receiver<T> {
        void receive(T item, List<InodeReply> replies) throws IOException;
    }

    /** Executes the requests in the order of the items. An item without requests does not reach the receiver. */
    static <T> void run(
            RootSession session, List<T> items, Function<T, List<InodeRequest>> requestsOf, Receiver<T> receiver)
            throws IOException {
        for (int from = 0; from < items.size(); from += ITEMS) {
            List<T> batch = items.subList(from, Math.min(items.size(), from + ITEMS));
            List<InodeRequest> requests = new ArrayList<>();
            int[] starts = new int[batch.size() + 1];
            for (int i = 0; i < batch.size(); i++) {
                requests.addAll(requestsOf.apply(batch.get(i)));
                starts[i + 1] = requests.size();
            }
            List<InodeReply> replies = session.execute(requests);
            for (int i = 0; i < batch.size(); i++) {
                if (starts[i] < starts[i + 1]) {
                    receiver.receive(batch.get(i), replies.subList(starts[i], starts[i + 1]));
                }
            }
        }
    }
}
