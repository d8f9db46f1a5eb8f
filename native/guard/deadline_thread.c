#define _GNU_SOURCE
#include "guard.h"

#include <errno.h>
#include <limits.h>
#include <poll.h>
#include <pthread.h>
#include <sched.h>
#include <stdatomic.h>
#include <sys/eventfd.h>
#include <sys/timerfd.h>
#include <unistd.h>

/* The C library's minimum stack size is 16 KiB on x86-64, but 128 KiB on arm64 (pthread_attr_setstacksize(3)). */
#define STACK_BYTES ((size_t) PTHREAD_STACK_MIN + 48 * 1024)

static void on_timer(struct deadline_thread *self) {
    uint64_t count;
    if (read(self->timer_fd, &count, sizeof count) < 0) {
        return; /* the timer was disarmed or reset in the meantime */
    }
    int64_t lease = atomic_load(&self->lease);
    if (lease == 0 || boot_nanos() < lease + DEADLINE_GRACE_NANOS) {
        return;
    }
    /*
     * Stop mfsmaster before notifying the event loop. In the opposite order, the loop could suspend and resume
     * mfsmaster before this SIGSTOP is sent, and mfsmaster would then remain stopped unnoticed.
     */
    child_signal(self->child, SIGSTOP);
    atomic_store(&self->stopped, true);
    eventfd_write(self->wake_fd, 1);
}

static void *run(void *argument) {
    struct deadline_thread *self = argument;
    enter_realtime(); /* a new thread does not inherit the real-time priority */
    for (;;) {
        struct pollfd timer = {.fd = self->timer_fd, .events = POLLIN};
        if (poll(&timer, 1, -1) == 1) {
            on_timer(self);
        }
    }
    return NULL;
}

int deadline_thread_start(struct deadline_thread *self, const struct child *child) {
    self->child = child;
    self->timer_fd = timerfd_create(CLOCK_BOOTTIME, TFD_CLOEXEC | TFD_NONBLOCK);
    self->wake_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    if (self->timer_fd < 0 || self->wake_fd < 0) {
        return errno;
    }
    pthread_t thread;
    pthread_attr_t attributes;
    int error = pthread_attr_init(&attributes);
    if (error == 0) {
        /* Keep the stack small, because all of it is locked into memory. */
        error = pthread_attr_setstacksize(&attributes, STACK_BYTES);
    }
    if (error == 0) {
        error = pthread_create(&thread, &attributes, run, self);
    }
    return error;
}

void deadline_thread_arm(struct deadline_thread *self, int64_t lease) {
    atomic_store(&self->lease, lease);
    set_timer(self->timer_fd, lease == 0 ? 0 : lease + DEADLINE_GRACE_NANOS);
}

bool deadline_thread_fired(struct deadline_thread *self) {
    eventfd_t count;
    eventfd_read(self->wake_fd, &count);
    return atomic_exchange(&self->stopped, false);
}
