#define _GNU_SOURCE
#include "hook_client.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

/* The maximum size of a configuration file, as in ConfigFile.java. */
#define MAX_FILE_BYTES (256 * 1024)

#define UNUSABLE_REMEDY "check that this is the mfsha configuration file, and save it as UTF-8"
#define BYTE_ORDER_MARK "\xef\xbb\xbf"

/* One configuration key. Definitions without a value and repeated definitions are ignored. */
struct setting {
    const char *key;
    const char *value;
    int line;
};

static char *read_text(const char *file) {
    static char text[MAX_FILE_BYTES + 2];
    size_t length = 0;
    ssize_t bytes_read = -1;
    int fd = open(file, O_RDONLY | O_CLOEXEC);
    while (fd >= 0 && length <= MAX_FILE_BYTES
        && (bytes_read = read(fd, text + length, MAX_FILE_BYTES + 1 - length)) > 0) {
        length += (size_t) bytes_read;
    }
    if (fd < 0 && errno == ENOENT) {
        fail(CONFIGURATION,
            "%s: the configuration file does not exist;"
            " create it with `mfsha init` or `mfsha join`, or specify another file with -c",
            file);
    }
    if (bytes_read < 0) {
        fail(CONFIGURATION,
            "%s: could not read the configuration file: %s;"
            " make sure that it is a text file and that the current user can read it",
            file, strerrordesc_np(errno));
    }
    close(fd);
    if (length > MAX_FILE_BYTES) {
        fail(CONFIGURATION, "%s: the file is larger than %d KiB; " UNUSABLE_REMEDY, file, MAX_FILE_BYTES / 1024);
    }
    if (memchr(text, '\0', length) != NULL) {
        fail(CONFIGURATION, "%s: the file contains zero bytes, as UTF-16 does; " UNUSABLE_REMEDY, file);
    }
    text[length] = '\0';
    return strncmp(text, BYTE_ORDER_MARK, strlen(BYTE_ORDER_MARK)) == 0 ? text + strlen(BYTE_ORDER_MARK) : text;
}

/* Returns whether the character is one of the ASCII characters that Java's String.strip removes. */
static bool is_blank(char c) {
    return c == ' ' || (c >= '\t' && c <= '\r') || (c >= 0x1c && c <= 0x1f);
}

static char *strip(char *text) {
    while (is_blank(*text)) {
        text++;
    }
    char *end = text + strlen(text);
    while (end > text && is_blank(end[-1])) {
        end--;
    }
    *end = '\0';
    return text;
}

/* Returns the value in the stripped rest of a line, without quotes and comment, as Definition.java does. */
static char *parse_value(char *rest) {
    char *closing = *rest == '"' || *rest == '\'' ? strchr(rest + 1, *rest) : NULL;
    if (closing != NULL && (closing[1] == '\0' || closing[1 + strspn(closing + 1, " \t")] == '#')) {
        *closing = '\0';
        return rest + 1;
    }
    for (char *at = rest; *at != '\0'; at++) {
        if (*at == '#' && (at == rest || at[-1] == ' ' || at[-1] == '\t')) {
            *at = '\0';
            break;
        }
    }
    return strip(rest);
}

/* Parses a KEY = VALUE line. Other lines are ignored, so that commands work despite errors elsewhere in the file. */
static void parse_line(char *line, int number, struct setting *settings, size_t count) {
    line = strip(line);
    size_t key = 0;
    while (line[key] > ' ' && line[key] <= '~' && line[key] != '=') {
        key++;
    }
    char *equals = line + key + strspn(line + key, " \t");
    if (*line == '#' || *equals != '=') {
        return;
    }
    char *value = parse_value(strip(equals + 1));
    for (size_t i = 0; i < count; i++) {
        struct setting *setting = &settings[i];
        if (strlen(setting->key) == key && strncasecmp(setting->key, line, key) == 0 && *value != '\0'
            && setting->value == NULL) {
            setting->value = value;
            setting->line = number;
        }
    }
}

/* Removes ".", ".." and redundant slashes, as java.nio.file.Path.normalize does in the agent. */
static void normalize(const char *path, char *out, size_t size) {
    size_t length = 0;
    while (*(path += strspn(path, "/")) != '\0') {
        size_t name = strcspn(path, "/");
        if (name == 2 && strncmp(path, "..", 2) == 0) {
            while (length > 0 && out[--length] != '/') {
            }
        } else if (name != 1 || *path != '.') {
            length += (size_t) snprintf(out + length, size - length, "/%.*s", (int) name, path);
            if (length >= size) {
                return; /* truncated; the caller rejects it as too long for a socket path */
            }
        }
        path += name;
    }
    out[length] = '\0';
}

static void require_absolute(const char *file, const struct setting *setting) {
    if (setting->value != NULL && *setting->value != '/') {
        fail(CONFIGURATION, "%s:%d: %s = %s is not an absolute path; use a path that starts with /", file,
            setting->line, setting->key, setting->value);
    }
}

struct sockaddr_un control_socket(const char *config) {
    struct setting settings[] = {{"DATA_PATH", NULL, 0}, {"CONTROL_SOCKET", NULL, 0}};
    const struct setting *data_path = &settings[0];
    const struct setting *socket_path = &settings[1];
    char *text = read_text(config);
    for (int number = 1; *text != '\0'; number++) {
        char *end = text + strcspn(text, "\r\n");
        char *next = end + (strncmp(end, "\r\n", 2) == 0 ? 2 : *end != '\0');
        *end = '\0';
        parse_line(text, number, settings, sizeof settings / sizeof *settings);
        text = next;
    }
    require_absolute(config, data_path);
    require_absolute(config, socket_path);

    struct sockaddr_un socket = {.sun_family = AF_UNIX};
    char path[4096];
    normalize(socket_path->value != NULL ? socket_path->value
            : data_path->value != NULL   ? data_path->value
                                         : "/var/lib/mfsha",
        path, sizeof path);
    const char *name = socket_path->value == NULL ? "/control.sock" : *path == '\0' ? "/" : "";
    int length = snprintf(socket.sun_path, sizeof socket.sun_path, "%s%s", path, name);
    if (length >= (int) sizeof socket.sun_path) {
        fail(CONFIGURATION, "%s: the control socket path is longer than %zu bytes; set a shorter CONTROL_SOCKET",
            config, sizeof socket.sun_path - 1);
    }
    return socket;
}
