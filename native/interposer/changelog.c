/* SPDX-License-Identifier: MIT */
/*
 * Provides the stream to which mfsmaster appends its changelog, and reads the version at the start of each line. With
 * CHANGELOG_SAVE_MODE 1 or 2, mfsmaster writes an entry there before it sends anything that depends on the entry
 * (changelog.c, changelog_mr; 3.0.117 to 4.59.2).
 *
 * The entries reach the file only before the first message that may depend on them, or before mfsmaster waits. By then,
 * their replies are usually recorded, so a change that is salvaged from a killed mfsmaster has its reply record. A
 * reply to the agent, a full buffer, or asynchronous replication can write an entry a moment earlier. To all other
 * processes, a killed mfsmaster seems to have died before it executed the buffered entries.
 *
 * mfsmaster would ignore a failed write, and confirm the change. Here it exits instead, so the file has every entry
 * that a client or a standby has seen. It does not wait for space: mounts would reconnect, and have requests executed
 * twice.
 */
#include "interposer.h"

#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <sysexits.h>

/* The state of the scan of a text in which each line has the form "VERSION: ENTRY". */
struct scanner {
    bool in_entry; /* whether the version of the current line has been read */
    int64_t version;
    int64_t end; /* one more than the highest version so far */
};

/* Covers every change of a name. The longest is a symbolic link to 4,096 characters that all need escaping. */
#define LINE_BYTES 16384

#define BUFFER_BYTES 65536

static struct {
    FILE *stream;
    char name[NAME_MAX];
    /* The descriptor stays open after a rotation until the next write, so that no connection can take its number. */
    enum { NO_FILE, CURRENT_FILE, FORMER_FILE } state;
    int fd;
    struct scanner scanner;
    char line[LINE_BYTES];

    bool needs_sync;
    int64_t flushed; /* the version of the first entry that may still be in the buffer */
    size_t length;
    char buffer[BUFFER_BYTES];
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

/* Ends mfsmaster without a save, like a crash. The agent then lets a standby take over. */
__attribute__((noreturn)) static void exit_after_error(void) {
    /* The agent reports the last line of this stream as the cause. */
    fprintf(stderr, "could not write the changelog (%s); exiting, so that no change is lost\n", strerror(errno));
    _exit(EX_IOERR);
}

/* Returns only when the file has the whole text. */
static void write_to_file(const char *text, size_t length) {
    if (changelog.state == FORMER_FILE) {
        system_close(changelog.fd);
    }
    if (changelog.state != CURRENT_FILE) {
        if ((changelog.fd = open(changelog.name, O_WRONLY | O_CREAT | O_APPEND, 0666)) < 0) {
            exit_after_error();
        }
        changelog.state = CURRENT_FILE;
    }
    for (size_t done = 0; done < length;) {
        const ssize_t written = write(changelog.fd, text + done, length - done);
        if (written > 0) {
            done += (size_t) written;
        } else if (written == 0 || errno != EINTR) {
            exit_after_error();
        }
    }
}

/* A failed fsync cannot be repeated, because the kernel may have dropped the data. */
static void sync_file(void) {
    if (changelog.state == CURRENT_FILE && fsync(changelog.fd) < 0) {
        exit_after_error();
    }
}

static void reserve_descriptor(void) {
    if (changelog.state == NO_FILE) {
        changelog.fd = open("/", O_RDONLY);
        changelog.state = changelog.fd < 0 ? NO_FILE : FORMER_FILE;
    }
}

/* Writes the buffered entries to the file, unless it already has all those before a version. */
void changelog_flush(int64_t version) {
    reserve_descriptor(); /* The first poll comes here, before any connection is accepted. */
    if (version <= changelog.flushed) {
        return;
    }
    if (changelog.length > 0) {
        write_to_file(changelog.buffer, changelog.length);
    }
    if (changelog.needs_sync) {
        sync_file();
    }
    changelog.length = 0;
    changelog.needs_sync = false;
    changelog.flushed = changelog.scanner.end;
}

static void interpret(const char *text, size_t length) {
    const bool starts_line = !changelog.scanner.in_entry && changelog.scanner.version == 0;
    scan_versions(&changelog.scanner, text, length);
    STORE(status->end, changelog.scanner.end);
    struct entry entry;
    if (starts_line && entry_parse(text, length, &entry) && entry.version + 1 == status->end) {
        dependencies_add_entry(&entry);
        records_add_entry(&entry);
        owners_add_entry(&entry);
        locks_add_entry(&entry);
        conversions_add_entry(&entry);
    } else {
        dependencies_add_barrier();
        early_opens_reset();
    }
}

static ssize_t append_entries(void *cookie __attribute__((unused)), const char *text, size_t length) {
    interpret(text, length);
    if (length <= BUFFER_BYTES - changelog.length) {
        memcpy(changelog.buffer + changelog.length, text, length);
        changelog.length += length;
    } else {
        write_to_file(changelog.buffer, changelog.length);
        write_to_file(text, length);
        changelog.length = 0;
    }
    return (ssize_t) length;
}

static int close_file(void *cookie __attribute__((unused))) {
    changelog_flush(INT64_MAX);
    changelog.stream = NULL;
    return 0;
}

/* Returns the stream. It opens the file at its first write. */
FILE *changelog_open(const char *name) {
    snprintf(changelog.name, sizeof changelog.name, "%s", name);
    changelog.state = changelog.state == NO_FILE ? NO_FILE : FORMER_FILE;
    reserve_descriptor();
    changelog.stream = fopencookie(NULL, "a", (cookie_io_functions_t) {.write = append_entries, .close = close_file});
    /* Line buffering delivers each entry at once, even if mfsmaster does not flush the stream. */
    if (changelog.stream == NULL || setvbuf(changelog.stream, changelog.line, _IOLBF, LINE_BYTES) != 0) {
        abort(); /* As mfsmaster does when it is out of memory. Otherwise it would run without a changelog. */
    }
    return changelog.stream;
}

/* Returns whether a stream is the changelog. If so, the next flush also syncs the file. */
bool changelog_request_sync(const FILE *stream) {
    changelog.needs_sync |= stream == changelog.stream;
    return stream == changelog.stream;
}
