/*
 * mfsha-hook-client: sends commands from the hooks of an external failover manager to the local agent, without starting
 * a JVM.
 *
 * main.c     commands, options, output and exit status
 * config.c   finds the control socket in the same way as ConfigReader.readControlSocket
 * control.c  sends one request and reads the reply (package org.mfsha.node.control)
 *
 * Every buffer has a fixed size and every wait has a timeout. Any failure ends the program with an error message.
 */
#ifndef MFSHA_HOOK_CLIENT_H
#define MFSHA_HOOK_CLIENT_H

#include <stdbool.h>
#include <sys/socket.h>
#include <sys/un.h>

/* The values match org.mfsha.node.control.ExitStatus. */
enum exit_status { OK = 0, FAILED = 1, USAGE = 2, UNREACHABLE = 3, CONFIGURATION = 4 };

/* The agent's reply to a request. */
struct reply {
    bool ok;          /* if false, the operation failed and the text states the reason */
    const char *text; /* UTF-8 */
};

/* Prints an error message and exits with the given status. */
_Noreturn void fail(enum exit_status status, const char *format, ...) __attribute__((format(printf, 2, 3)));

/* Returns the address of the agent's control socket according to the given configuration file. */
struct sockaddr_un control_socket(const char *config);

/* Sends a request to the agent and waits up to the timeout for the reply. */
struct reply control_request(const struct sockaddr_un *socket, const char *operation, int timeout_millis);

#endif
