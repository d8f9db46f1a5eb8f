/* SPDX-License-Identifier: MIT */
/*
 * Parses the numbers in a changelog entry. Clients choose the names in it, but mfsmaster escapes their commas,
 * parentheses and control characters (changelog.c, changelog_escape_name; 3.0.117 to 4.59.2).
 */
#include "interposer.h"

/* More digits could overflow. */
#define MAX_DIGITS 18

static uint64_t parse_number(const char *start, const char *end) {
    uint64_t value = 0;
    for (const char *at = start; at < end; at++) {
        if (*at < '0' || *at > '9' || at - start == MAX_DIGITS) {
            return NO_NUMBER;
        }
        value = 10 * value + (uint64_t) (*at - '0');
    }
    return start < end ? value : NO_NUMBER;
}

/* Returns the first position of a character, or the end. */
static const char *find(const char *start, const char *end, char wanted) {
    while (start < end && *start != wanted) {
        start++;
    }
    return start;
}

/*
 * Parses "VERSION: SECONDS|OPERATION(ARGUMENT,...)[:RESULT]" with its newline, and returns whether the text is exactly
 * one such line. Arguments that do not fit into the entry are omitted.
 */
bool entry_parse(const char *line, size_t length, struct entry *entry) {
    const char *end = memchr(line, '\n', length);
    if (end == NULL || end + 1 != line + length) {
        return false;
    }
    const char *colon = find(line, end, ':'), *bar = find(colon, end, '|');
    const char *opening = find(bar, end, '('), *closing = find(opening, end, ')');
    if (closing == end || colon[1] != ' ' || (size_t) (opening - bar) > sizeof entry->operation) {
        return false;
    }
    const uint64_t version = parse_number(line, colon);
    *entry = (struct entry) {.version = (int64_t) version, .text = colon + 2, .length = (size_t) (end - colon - 2)};
    entry->seconds = parse_number(entry->text, bar);
    memcpy(entry->operation, bar + 1, (size_t) (opening - bar - 1));
    for (const char *at = opening; at < closing && entry->field_count < MAX_FIELDS - 1;) {
        const char *start = at + 1;
        at = find(start, closing, ',');
        entry->fields[entry->field_count++] = parse_number(start, at);
    }
    entry->fields[entry->field_count++] = closing[1] == ':' ? parse_number(closing + 2, end) : NO_NUMBER;
    return version != NO_NUMBER && entry->seconds != NO_NUMBER;
}
