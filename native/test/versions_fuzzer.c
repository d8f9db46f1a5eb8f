/* Fuzzes the leader's changelog scanner. Its result must not depend on how the file is split into reads. */
#include "../replication/reply_queue.c"
#include "check.h"

int LLVMFuzzerTestOneInput(const uint8_t *input, size_t length) {
    struct changelog whole = {.at_line_start = true}, pieces = whole;
    int64_t whole_end = 0, pieces_end = 0;
    parse_versions(&whole, &whole_end, (const char *) input, (ssize_t) length);
    for (size_t i = 0; i < length; i++) {
        parse_versions(&pieces, &pieces_end, (const char *) input + i, 1);
    }
    CHECK(whole_end == pieces_end);
    return 0;
}
