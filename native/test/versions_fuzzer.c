/* Fuzzes the interposer's changelog scanner. Its result must not depend on how the text is split into writes. */
#include "../interposer/changelog.c"
#include "check.h"

struct status *status; /* Defined in agent.c, and not used by the scanner. */

int LLVMFuzzerTestOneInput(const uint8_t *input, size_t length) {
    struct scanner whole = {0}, pieces = {0};
    scan_versions(&whole, (const char *) input, length);
    for (size_t i = 0; i < length; i++) {
        scan_versions(&pieces, (const char *) input + i, 1);
    }
    CHECK(whole.end == pieces.end);
    return 0;
}
