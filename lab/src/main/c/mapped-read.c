/*
 * Keeps a file open, and reads parts of it through mmap(2); see OpenFile.java.
 *
 * Each line of standard input has an offset and a length in bytes. The reply is one line: "+" and the data in
 * hexadecimal, or "-" and an error message. The first reply is that of open(2).
 */
#include <errno.h>
#include <fcntl.h>
#include <setjmp.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#define MAX_BYTES (128 * 1024)

static sigjmp_buf on_bus_error;

static void leave_copy(__attribute__((unused)) int number) {
    siglongjmp(on_bus_error, 1);
}

static void reply(const unsigned char *data, size_t length) {
    static char text[2 * MAX_BYTES];
    if (sigsetjmp(on_bus_error, 1) != 0) {
        puts("-SIGBUS: the page is beyond the end of the file, or could not be read");
        return;
    }
    for (size_t i = 0; i < length; i++) {
        unsigned char byte = data[i];
        text[2 * i] = "0123456789abcdef"[byte >> 4];
        text[2 * i + 1] = "0123456789abcdef"[byte & 15];
    }
    printf("+%.*s\n", (int) (2 * length), text);
}

int main(int count, char **arguments) {
    if (count != 2) {
        puts("-usage: lab-mapped-read FILE");
        return 2;
    }
    int fd = open(arguments[1], O_RDONLY);
    if (fd < 0) {
        printf("-%s\n", strerror(errno));
        return 1;
    }
    puts("+");
    signal(SIGBUS, leave_copy);
    size_t offset, length;
    while (fflush(stdout) == 0 && scanf("%zu %zu", &offset, &length) == 2 && length <= MAX_BYTES) {
        /* The kernel does not drop a mapped page on request, so a mapping lasts for only one read. */
        size_t skipped = offset % (size_t) sysconf(_SC_PAGESIZE);
        unsigned char *pages = mmap(NULL, skipped + length, PROT_READ, MAP_SHARED, fd, (off_t) (offset - skipped));
        if (pages == MAP_FAILED) {
            printf("-%s\n", strerror(errno));
        } else {
            reply(pages + skipped, length);
            munmap(pages, skipped + length);
        }
    }
    return 0;
}
