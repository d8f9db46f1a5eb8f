/* Fuzzes the interposer's changelog scanner. Its result must not depend on how the text is split into writes. */
#include "../interposer/changelog.c"
#include "../interposer/conversions.c"
#include "../interposer/dependencies.c"
#include "../interposer/early_opens.c"
#include "../interposer/entry.c"
#include "../interposer/locks.c"
#include "../interposer/owners.c"
#include "../interposer/records.c"
#include "check.h"

/* Defined in agent.c, and not used by the scanner. */
const struct control *control;
struct status *status;
struct ring *ring;
struct registrations *registrations;

int LLVMFuzzerTestOneInput(const uint8_t *input, size_t length) {
    struct scanner whole = {0}, pieces = {0};
    scan_versions(&whole, (const char *) input, length);
    for (size_t i = 0; i < length; i++) {
        scan_versions(&pieces, (const char *) input + i, 1);
    }
    CHECK(whole.end == pieces.end);
    return 0;
}
