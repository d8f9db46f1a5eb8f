#include "hook_client.h"

#include <getopt.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/*
 * Each timeout is longer than the corresponding one in the agent (FailoverManagerOperations), whose error message is
 * more informative.
 */
static const struct command {
    const char *operation;
    int timeout_millis;
    const char *help;
} commands[] = {
    {"promote", 60000,
        "Makes this node the leader after the virtual IP has been added to this host.\n"
        "Returns when the node is serving, and fails if it cannot be promoted."},
    {"demote", 15000,
        "Makes this node stop serving because the virtual IP is leaving this host.\n"
        "Returns when the node has stopped serving."},
    {"external-check", 3000, "Fails if the virtual IP should move to another host."},
};

static const struct command *command = NULL;

/* Prefixes each line with the command name, as the other mfsha commands do. */
static void print_error(char *text) {
    for (char *line = strtok(text, "\n"); line != NULL; line = strtok(NULL, "\n")) {
        fprintf(stderr, "mfsha%s%s: %s\n", command == NULL ? "" : " ", command == NULL ? "" : command->operation, line);
    }
}

void fail(enum exit_status status, const char *format, ...) {
    char text[4096];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(text, sizeof text, format, arguments);
    va_end(arguments);
    print_error(text);
    exit((int) status);
}

static const struct command *find_command(const char *operation) {
    for (size_t i = 0; i < sizeof commands / sizeof *commands; i++) {
        if (strcmp(commands[i].operation, operation) == 0) {
            return &commands[i];
        }
    }
    return NULL;
}

static void print_help(void) {
    printf("Usage: mfsha %s [-h] [-c FILE]\n"
           "Intended for the hooks of ucarp or keepalived (ELECTION = external).\n"
           "%s\n"
           "  -c, --config FILE   the configuration file (default: /etc/mfs/mfsha.cfg)\n"
           "  -h, --help          show this help\n",
        command->operation, command->help);
}

int main(int argc, char *argv[]) {
    static const struct option options[] = {
        {"config", required_argument, NULL, 'c'}, {"help", no_argument, NULL, 'h'}, {NULL, 0, NULL, 0}};
    const char *config = "/etc/mfs/mfsha.cfg";

    signal(SIGPIPE, SIG_IGN); /* the exit status must not depend on whether the output is read */
    command = argc < 2 ? NULL : find_command(argv[1]);
    if (command == NULL) {
        fail(USAGE, "mfsha-hook-client supports only promote, demote and external-check; use mfsha for other commands");
    }
    argc--;
    argv++;
    opterr = 0;
    for (int option; (option = getopt_long(argc, argv, "c:h", options, NULL)) != -1;) {
        if (option == 'h') {
            print_help();
            return OK;
        }
        if (option != 'c') {
            fail(USAGE, "invalid argument: %s; usage: mfsha %s [-h] [-c FILE]", argv[optind - 1], command->operation);
        }
        config = optarg;
    }
    if (optind < argc) {
        fail(USAGE, "invalid argument: %s; usage: mfsha %s [-h] [-c FILE]", argv[optind], command->operation);
    }

    struct sockaddr_un socket = control_socket(config);
    struct reply reply = control_request(&socket, command->operation, command->timeout_millis);
    if (!reply.ok) {
        fail(FAILED, "%s", reply.text);
    }
    puts(reply.text);
    return OK;
}
