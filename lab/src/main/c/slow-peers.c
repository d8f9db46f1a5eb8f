/*
 * Slows down single activities of mfsmount and mfschunkserver (LD_PRELOAD); see SlowPeers.java.
 *
 * MFSHA_LAB_SLOW names a file that contains one struct activity for each activity, in native byte order. The file is
 * memory-mapped, so changes take effect immediately, and the counts of all processes add up.
 */
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

/* The constants of SlowPeers.Activity. */
enum { INVALIDATIONS, WRITERS, READERS, DISKS, REPLIES, ACTIVITIES };

/* Message types of MFSCommunication.h, 3.0.117 to 4.59.2. */
enum { CLTOCS_READ = 200, CSTOCL_READ_STATUS = 201, CSTOCL_WRITE_STATUS = 211, CLTOCS_WRITE_DATA = 212 };

/* A disk access that follows the thread's previous one within this time is sequential, and is not delayed. */
#define SEQUENTIAL_NANOS 5000000

struct activity {
    int64_t max_millis;
    int64_t delays;
};

static struct activity no_delays[ACTIVITIES];
static volatile struct activity *activities = no_delays;
static int is_mount;

__attribute__((constructor)) static void map_activities(void) {
    const char *path = getenv("MFSHA_LAB_SLOW");
    int fd = path == NULL ? -1 : open(path, O_RDWR | O_CLOEXEC);
    if (fd >= 0) {
        void *mapped = mmap(NULL, sizeof no_delays, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
        if (mapped != MAP_FAILED)
            activities = mapped;
        close(fd);
    }
    is_mount = strcmp(program_invocation_short_name, "mfsmount") == 0;
}

static int64_t now_nanos(void) {
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return now.tv_sec * 1000000000 + now.tv_nsec;
}

/* Sleeps for between half of the limit and the whole limit. The last digits of the clock are random enough. */
static void delay(int activity) {
    int64_t limit = activities[activity].max_millis * 1000;
    if (limit > 0) {
        int64_t micros = limit - now_nanos() % (limit / 2);
        struct timespec remaining = {.tv_sec = micros / 1000000, .tv_nsec = micros % 1000000 * 1000};
        __atomic_fetch_add(&activities[activity].delays, 1, __ATOMIC_SEQ_CST);
        while (nanosleep(&remaining, &remaining) != 0 && errno == EINTR) {
        }
    }
}

/* Defines the pointer "real" to the function that this library replaces. */
#define FIND_REAL(function)            \
    static __typeof__(function) *real; \
    if (real == NULL)                  \
    real = dlsym(RTLD_NEXT, #function)

/* One thread applies all notifications of the master in order (ep_thread in extrapackets.c, 3.0.117 to 4.59.2). */
int fuse_lowlevel_notify_inval_inode(void *session, uint64_t inode, int64_t offset, int64_t length) {
    FIND_REAL(fuse_lowlevel_notify_inval_inode);
    delay(INVALIDATIONS);
    return real(session, inode, offset, length);
}

/* MooseFS starts a new call for each of these messages, whose first four bytes are the type. */
static void delay_message(const void *data, size_t size) {
    uint32_t type = 0;
    if (size >= 2 * sizeof type)
        memcpy(&type, data, sizeof type);
    type = ntohl(type);
    if (is_mount && type == CLTOCS_WRITE_DATA)
        delay(WRITERS);
    else if (is_mount && type == CLTOCS_READ)
        delay(READERS);
    else if (!is_mount && (type == CSTOCL_READ_STATUS || type == CSTOCL_WRITE_STATUS))
        delay(REPLIES);
}

ssize_t write(int fd, const void *data, size_t size) {
    FIND_REAL(write);
    delay_message(data, size);
    return real(fd, data, size);
}

ssize_t writev(int fd, const struct iovec *parts, int count) {
    FIND_REAL(writev);
    if (count > 0)
        delay_message(parts[0].iov_base, parts[0].iov_len);
    return real(fd, parts, count);
}

/* A delay for each of the 1024 blocks of a chunk would make its duplication time out. */
static void delay_seek(void) {
    static __thread int64_t previous_nanos;
    if (!is_mount && now_nanos() - previous_nanos > SEQUENTIAL_NANOS)
        delay(DISKS);
    previous_nanos = now_nanos();
}

ssize_t pread64(int fd, void *data, size_t size, off64_t offset) {
    FIND_REAL(pread64);
    delay_seek();
    return real(fd, data, size, offset);
}

ssize_t pwrite64(int fd, const void *data, size_t size, off64_t offset) {
    FIND_REAL(pwrite64);
    delay_seek();
    return real(fd, data, size, offset);
}
