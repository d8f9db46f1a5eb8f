/* Fuzzes the standby's packet scanner. Its result must not depend on how the stream is split into reads. */
#include "../replication/receiver.c"
#include "check.h"

#include <stddef.h>

int LLVMFuzzerTestOneInput(const uint8_t *input, size_t length) {
    static struct receiver whole, pieces;
    memset(&whole, 0, offsetof(struct receiver, buffer));
    memset(&pieces, 0, offsetof(struct receiver, buffer));
    scan_packets(&whole, input, length);
    for (size_t i = 0; i < length; i++) {
        scan_packets(&pieces, input + i, 1);
    }
    CHECK(whole.from == pieces.from && whole.next == pieces.next);
    CHECK(0 <= whole.from && whole.from <= whole.next);
    return 0;
}
