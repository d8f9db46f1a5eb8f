/* SPDX-License-Identifier: MIT */
/*
 * Replaces syslog(3), which blocks for as long as the system's log daemon does not read. mfsmaster logs while it opens
 * its ports, so a takeover would wait for that daemon. A dropped message is still in the agent's copy of mfsmaster's
 * standard error. The system log gets no file names or passwords, because more users can read it than that copy.
 * Unlike the other replacements, these also apply to the processes that mfsmaster forks, and without an agent.
 */
#undef _FORTIFY_SOURCE /* With this macro, the headers would define some of these functions. */
#include "interposer.h"

#include <stdarg.h>
#include <sys/time.h>
#include <sys/un.h>
#include <syslog.h>
#include <time.h>

/* How long a message waits for a full queue, so that a burst is not dropped while the daemon is reading. */
#define LOG_WAIT_MICROS 20000
#define MAX_MESSAGE_BYTES 8192

static char log_name[256];
static int log_options;
static int log_facility = LOG_USER;

/* Whether the last message was dropped. No message waits then. */
static bool log_blocked;

/*
 * The words after which a message quotes a file name, a changelog entry or an option of an export, which can be a
 * password (filesystem.c, changelog.c, restore.c and exports.c; 3.0.117 to 4.59.2). See also MasterOutput.java.
 */
static const char *const PRIVATE_AFTER[] = {"edge: ", "lost MFS change", "operation (", "unknown entry", "packet data",
    "mfsexports: unknown option", "md5pass definition", "bad definition in config file"};

#define OMITTED "... (omitted by mfsha)"

/* Cuts a text at its first private part. The buffer needs room for OMITTED after the text. */
static void omit_private_part(char *text) {
    char *cut = NULL;
    for (size_t i = 0; i < sizeof PRIVATE_AFTER / sizeof *PRIVATE_AFTER; i++) {
        char *found = strstr(text, PRIVATE_AFTER[i]);
        if (found != NULL && (cut == NULL || found < cut)) {
            cut = found + strlen(PRIVATE_AFTER[i]);
        }
    }
    if (cut != NULL) {
        memcpy(cut, OMITTED, sizeof OMITTED);
    }
}

/* Returns 0 or an errno. Each message has its own socket, so a restart of the daemon needs no handling. */
static int send_to_daemon(int type, const char *message, size_t length) {
    const struct sockaddr_un address = {.sun_family = AF_UNIX, .sun_path = _PATH_LOG};
    const struct timeval wait = {.tv_usec = LOG_WAIT_MICROS};
    const int fd = socket(AF_UNIX, type | SOCK_CLOEXEC | (log_blocked ? SOCK_NONBLOCK : 0), 0);
    if (fd < 0) {
        return errno;
    }
    const bool sent = setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &wait, sizeof wait) == 0
        && connect(fd, (const struct sockaddr *) &address, sizeof address) == 0
        && send(fd, message, length, MSG_NOSIGNAL) >= 0;
    const int error = sent ? 0 : errno;
    system_close(fd);
    return error;
}

/* Writes the priority and the time, as in RFC 3164, and returns their length. */
static size_t format_header(char *message, int priority) {
    const time_t now = clock_nanos(CLOCK_REALTIME) / (1000 * MILLISECOND);
    struct tm local = {0};
    localtime_r(&now, &local);
    const int facility = (priority & LOG_FACMASK) != 0 ? priority & LOG_FACMASK : log_facility;
    const size_t length = (size_t) snprintf(message, MAX_MESSAGE_BYTES, "<%d>", facility | LOG_PRI(priority));
    return length + strftime(message + length, MAX_MESSAGE_BYTES - length, "%b %e %T ", &local);
}

__attribute__((format(printf, 2, 0))) static void log_message(int priority, const char *format, va_list arguments) {
    const int saved_errno = errno;
    char message[MAX_MESSAGE_BYTES + sizeof OMITTED];
    const size_t header = format_header(message, priority);
    const char *name = log_name[0] != '\0' ? log_name : program_invocation_short_name;
    snprintf(message + header, sizeof message - header, "%.255s[%d]: ", name, getpid());
    size_t length = strlen(message);
    errno = saved_errno; /* for %m */
    vsnprintf(message + length, MAX_MESSAGE_BYTES - length, format, arguments);
    length = strnlen(message, MAX_MESSAGE_BYTES - 1);
    if ((log_options & LOG_PERROR) != 0) { /* MooseFS 3 relies on this copy (main.c, 3.0.117). */
        const struct iovec line[] = {{message + header, length - header}, {"\n", message[length - 1] != '\n'}};
        system_writev(STDERR_FILENO, line, 2);
    }
    message[length] = '\0';
    omit_private_part(message + header);
    length = strlen(message);
    int error = send_to_daemon(SOCK_DGRAM, message, length);
    if (error == EPROTOTYPE) {
        error = send_to_daemon(SOCK_STREAM, message, length + 1); /* In a stream, the NUL ends the message. */
    }
    log_blocked = error == EAGAIN;
    errno = saved_errno;
}

EXPORTED void openlog(const char *name, int options, int facility) {
    snprintf(log_name, sizeof log_name, "%s", name != NULL ? name : "");
    log_options = options;
    log_facility = facility != 0 ? facility : log_facility;
}

EXPORTED void syslog(int priority, const char *format, ...) {
    va_list arguments;
    va_start(arguments, format);
    log_message(priority, format, arguments);
    va_end(arguments);
}

/* The name of syslog in a program that was built with _FORTIFY_SOURCE. */
EXPORTED void __syslog_chk(int priority, int level __attribute__((unused)), const char *format, ...) {
    va_list arguments;
    va_start(arguments, format);
    log_message(priority, format, arguments);
    va_end(arguments);
}
