#define _GNU_SOURCE
#include "guard.h"

#include <arpa/inet.h>
#include <getopt.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

bool parse_number(const char *text, int64_t *number) {
    size_t length = strlen(text);
    /* strtoll alone would also accept spaces and signs. */
    if (length == 0 || length > 18 || strspn(text, "0123456789") != length) {
        return false;
    }
    *number = strtoll(text, NULL, 10);
    return true;
}

bool options_parse(struct options *options, struct address *address, int argc, char *argv[]) {
    static const struct option known[] = {
        {"external-address", no_argument, NULL, 'e'},
        {"inherit-address", no_argument, NULL, 'k'},
        {"node-address", required_argument, NULL, 'n'},
        {"interface", required_argument, NULL, 'i'},
        {"address", required_argument, NULL, 'a'},
        {"user", required_argument, NULL, 'u'},
        {"gate", required_argument, NULL, 'g'},
        {NULL, 0, NULL, 0},
    };
    const char *interface = NULL;
    int64_t user = getuid();
    bool valid = true;
    opterr = 0;
    for (int option; valid && (option = getopt_long(argc, argv, "+", known, NULL)) != -1;) {
        switch (option) {
        case 'e':
            options->external = true;
            break;
        case 'k':
            options->inherit = true;
            break;
        case 'n':
            valid = inet_pton(AF_INET, optarg, &address->node_ip) == 1;
            break;
        case 'i':
            interface = optarg;
            break;
        case 'a':
            valid = interface != NULL && address_parse(address, interface, optarg);
            break;
        case 'u':
            valid = parse_number(optarg, &user) && user < UINT32_MAX;
            break;
        case 'g':
            options->gate = optarg;
            break;
        default:
            valid = false;
        }
    }
    options->user = (uid_t) user;
    options->command = argv + optind;
    return valid && optind < argc && strcmp(argv[optind - 1], "--") == 0 && !(options->external && options->inherit)
        && address->count > 0 && (address->count == 1 || !options->external);
}
