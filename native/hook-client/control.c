#define _GNU_SOURCE
#include "hook_client.h"

#include <errno.h>
#include <poll.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

#define MAX_REPLY_BYTES (64 * 1024)

static int64_t now_millis(void) {
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return (int64_t) now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

static _Noreturn void fail_invalid_reply(const char *path, const char *reason) {
    fail(FAILED, "the agent's reply on %s was truncated or invalid: %s", path, reason);
}

/* Returns a connected socket. The error messages must match those of ControlClient. */
static int connect_to_agent(const struct sockaddr_un *address, int timeout_millis) {
    const char *path = address->sun_path;
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    /* connect() blocks if the agent is not accepting connections; SO_SNDTIMEO limits that wait (socket(7)). */
    struct timeval timeout = {.tv_sec = timeout_millis / 1000, .tv_usec = timeout_millis % 1000 * 1000};
    if (fd < 0 || setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof timeout) < 0) {
        fail(FAILED, "could not create a socket: %s", strerrordesc_np(errno));
    }
    if (connect(fd, (const struct sockaddr *) address, sizeof *address) == 0) {
        return fd;
    }
    int error = errno;
    if (access(path, F_OK) != 0) {
        fail(UNREACHABLE,
            "could not find the control socket %s: the mfsha agent is not running on this host, -c names a different"
            " configuration, or this user lacks permission; start the agent, or run this command as root",
            path);
    }
    fail(UNREACHABLE,
        "could not connect to the mfsha agent on %s (%s): run this command as root,"
        " and check that the agent (`mfsha run`) is running",
        path, strerrordesc_np(error));
}

/* Reads one line and returns it without the line terminator. */
static char *read_line(int fd, const char *path, int timeout_millis) {
    static char line[MAX_REPLY_BYTES];
    int64_t deadline = now_millis() + timeout_millis;
    size_t length = 0;
    for (;;) {
        int64_t remaining = deadline - now_millis();
        struct pollfd ready = {.fd = fd, .events = POLLIN};
        if (remaining <= 0 || poll(&ready, 1, (int) remaining) == 0) {
            fail(FAILED, "the agent did not respond within %d s", timeout_millis / 1000);
        }
        ssize_t received = recv(fd, line + length, sizeof line - length, MSG_DONTWAIT);
        if (received < 0 && (errno == EINTR || errno == EAGAIN)) {
            continue;
        }
        if (received <= 0) {
            fail_invalid_reply(
                path, received < 0 ? strerrordesc_np(errno) : "connection closed before the end of the line");
        }
        char *end = memchr(line + length, '\n', (size_t) received);
        if (end != NULL) {
            *end = '\0';
            return line;
        }
        length += (size_t) received;
        if (length == sizeof line) {
            fail_invalid_reply(path, "line too long");
        }
    }
}

/*
 * Decodes a JSON string in place (the result is never longer than the input) and advances the cursor past it. Returns
 * NULL if the input is not a valid string. The agent writes UTF-8 unescaped, and escapes only quotes, backslashes and
 * control characters.
 */
static const char *parse_string(char **cursor) {
    static const char escapes[] = "\"\\/bfnrt";
    static const char unescaped[] = "\"\\/\b\f\n\r\t";
    char *in = *cursor;
    if (*in++ != '"') {
        return NULL;
    }
    const char *start = in;
    char *out = in;
    while (*in != '"') {
        const char *escape = *in == '\\' && in[1] != '\0' ? strchr(escapes, in[1]) : NULL;
        unsigned control;
        if (*in == '\0') {
            return NULL;
        } else if (*in != '\\') {
            *out++ = *in++;
        } else if (escape != NULL) {
            *out++ = unescaped[escape - escapes];
            in += 2;
        } else if (sscanf(in, "\\u00%2x", &control) == 1 && in[5] != '\0') {
            *out++ = (char) control;
            in += strlen("\\u0000");
        } else {
            return NULL;
        }
    }
    *cursor = in + 1;
    *out = '\0';
    return start;
}

static bool consume(char **cursor, const char *token) {
    size_t length = strlen(token);
    bool matches = strncmp(*cursor, token, length) == 0;
    *cursor += matches ? length : 0;
    return matches;
}

/*
 * Parses {"ok":true,"result":"..."} or {"ok":false,"error":"..."}, the only replies that the server sends for these
 * operations (Wire.java).
 */
static bool parse_reply(char *line, struct reply *reply) {
    reply->ok = consume(&line, "{\"ok\":true,\"result\":");
    if (!reply->ok && !consume(&line, "{\"ok\":false,\"error\":")) {
        return false;
    }
    reply->text = parse_string(&line);
    return reply->text != NULL && strcmp(line, "}") == 0;
}

struct reply control_request(const struct sockaddr_un *address, const char *operation, int timeout_millis) {
    char request[64];
    int length = snprintf(request, sizeof request, "{\"operation\":\"%s\"}\n", operation);
    int fd = connect_to_agent(address, timeout_millis);
    if (send(fd, request, (size_t) length, MSG_NOSIGNAL) != length) {
        fail_invalid_reply(address->sun_path, strerrordesc_np(errno));
    }
    struct reply reply;
    if (!parse_reply(read_line(fd, address->sun_path, timeout_millis), &reply)) {
        fail_invalid_reply(address->sun_path, "unexpected format for this version of mfsha");
    }
    close(fd);
    return reply;
}
