#ifndef MFSHA_CHECK_H
#define MFSHA_CHECK_H

#include <stdio.h>
#include <stdlib.h>

/* Like assert, but always evaluates the condition. */
#define CHECK(condition)                                                                  \
    do {                                                                                  \
        if (!(condition)) {                                                               \
            fprintf(stderr, "%s:%d: check failed: %s\n", __FILE__, __LINE__, #condition); \
            abort();                                                                      \
        }                                                                                 \
    } while (0)

#endif
