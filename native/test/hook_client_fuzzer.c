/* Fuzzes the hook client, with the same input as its configuration file and as the agent's reply. */
#include "../hook-client/config.c"
#include "../hook-client/control.c"
#include "check.h"

#include <setjmp.h>
#include <sys/mman.h>

static jmp_buf failed;

void fail(enum exit_status status __attribute__((unused)), const char *format __attribute__((unused)), ...) {
    longjmp(failed, 1);
}

static void parse_as_config(const uint8_t *input, size_t length) {
    char path[32];
    int file = memfd_create("mfsha.cfg", 0);
    CHECK(write(file, input, length) == (ssize_t) length);
    snprintf(path, sizeof path, "/proc/self/fd/%d", file);
    if (setjmp(failed) == 0) {
        struct sockaddr_un address = control_socket(path);
        CHECK(address.sun_path[0] == '/' && strlen(address.sun_path) < sizeof address.sun_path);
    }
    close(file);
}

int LLVMFuzzerTestOneInput(const uint8_t *input, size_t length) {
    parse_as_config(input, length);

    struct reply reply;
    char *line = strndup((const char *) input, length); /* of the exact size, so that any overrun is detected */
    CHECK(!parse_reply(line, &reply) || strlen(reply.text) < length);
    free(line);
    return 0;
}
