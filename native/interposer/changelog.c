/* SPDX-License-Identifier: MIT */
/*
 * Provides the stream to which mfsmaster appends its changelog, and reads the version at the start of each line. With
 * CHANGELOG_SAVE_MODE 1 or 2, mfsmaster writes an entry there before it sends anything that depends on the entry
 * (changelog.c, changelog_mr; 3.0.117 to 4.59.2). The versions are known even if the disk is full.
 */
#include "interposer.h"

#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>

/* The state of the scan of a text in which each line has the form "VERSION: ENTRY". */
struct scanner {
    bool in_entry; /* whether the version of the current line has been read */
    int64_t version;
    int64_t end; /* one more than the highest version so far */
};

static struct {
    FILE *stream;
    char name[NAME_MAX];
    int fd; /* -1 while the file cannot be opened */
    struct scanner scanner;
} changelog;

static void scan_versions(struct scanner *scanner, const char *text, size_t length) {
    for (const char *at = text; at < text + length; at++) {
        if (scanner->in_entry && (at = memchr(at, '\n', (size_t) (text + length - at))) == NULL) {
            return;
        }
        if (*at == '\n') {
            scanner->in_entry = false;
            scanner->version = 0;
        } else if (*at >= '0' && *at <= '9') {
            /* A damaged line must not wrap around to a version that is already acknowledged. */
            scanner->version = scanner->version < INT64_MAX / 10 ? 10 * scanner->version + (*at - '0') : INT64_MAX - 1;
        } else {
            scanner->in_entry = true;
            scanner->end = scanner->version + 1 > scanner->end ? scanner->version + 1 : scanner->end;
        }
    }
}

/*
 * Always reports success, because the C library would otherwise discard entries without passing them to this function.
 * mfsmaster ignores the result in any case, and the agent notices a gap in the file.
 */
static ssize_t append_entries(void *cookie __attribute__((unused)), const char *text, size_t length) {
    scan_versions(&changelog.scanner, text, length);
    STORE(status->end, changelog.scanner.end);
    if (changelog.fd < 0) {
        changelog.fd = open(changelog.name, O_WRONLY | O_CREAT | O_APPEND, 0666);
    }
    for (size_t done = 0; changelog.fd >= 0 && done < length;) {
        ssize_t written = write(changelog.fd, text + done, length - done);
        if (written <= 0) {
            break;
        }
        done += (size_t) written;
    }
    return (ssize_t) length;
}

static int close_file(void *cookie __attribute__((unused))) {
    changelog.stream = NULL;
    return changelog.fd < 0 ? 0 : system_close(changelog.fd);
}

/* Returns the stream. It opens the file at its first write. */
FILE *changelog_open(const char *name) {
    snprintf(changelog.name, sizeof changelog.name, "%s", name);
    changelog.fd = -1;
    changelog.stream = fopencookie(NULL, "a", (cookie_io_functions_t) {.write = append_entries, .close = close_file});
    /* Line buffering delivers each entry at once, even if mfsmaster does not flush the stream. */
    if (changelog.stream == NULL || setvbuf(changelog.stream, NULL, _IOLBF, 0) != 0) {
        abort(); /* As mfsmaster does when it is out of memory. Otherwise it would run without a changelog. */
    }
    return changelog.stream;
}

/* Returns whether a stream is the changelog, and sets *fd to the descriptor of the changelog's file. */
bool changelog_is_stream(const FILE *stream, int *fd) {
    *fd = changelog.fd;
    return stream == changelog.stream;
}
