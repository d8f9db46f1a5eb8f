/*
 * Slows down fsync and chunk deletions, shifts the wall clock, and provides a directory service, on one lab host
 * (LD_PRELOAD); see HostFaults.java.
 *
 * MFSHA_LAB_FAULTS names a file that contains a struct faults in native byte order. The file is memory-mapped, so
 * changes take effect immediately.
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <nss.h>
#include <pwd.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

struct faults {
    int64_t fsync_millis;
    int64_t clock_seconds;
    int64_t deletion_millis;
    int64_t running_deletions;
    int64_t directory_state;
    int64_t directory_id; /* 0 if the host has no directory service */
};

/* The constants of HostFaults.Directory. */
enum { DIRECTORY_WORKING, DIRECTORY_SILENT, DIRECTORY_FAILING };

/* A blocked call checks this often whether its fault has been removed. */
enum { POLL_MILLIS = 10 };

static struct faults no_faults;
static volatile struct faults *faults = &no_faults;

__attribute__((constructor)) static void map_faults(void) {
    const char *path = getenv("MFSHA_LAB_FAULTS");
    int fd = path == NULL ? -1 : open(path, O_RDWR | O_CLOEXEC);
    if (fd >= 0) {
        void *mapped = mmap(NULL, sizeof(struct faults), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
        if (mapped != MAP_FAILED)
            faults = mapped;
        close(fd);
    }
    if (faults->directory_id != 0) { /* This has the effect of two lines in nsswitch.conf(5). */
        __nss_configure_lookup("passwd", "files lab");
        __nss_configure_lookup("group", "files lab");
    }
}

static void delay(int64_t millis) {
    struct timespec remaining = {.tv_sec = millis / 1000, .tv_nsec = millis % 1000 * 1000000};
    while (millis > 0 && nanosleep(&remaining, &remaining) != 0 && errno == EINTR) {
    }
}

static int call_after_delay(const char *name, int fd) {
    delay(faults->fsync_millis);
    int (*real)(int) = dlsym(RTLD_NEXT, name);
    return real(fd);
}

int fsync(int fd) {
    return call_after_delay("fsync", fd);
}

int fdatasync(int fd) {
    return call_after_delay("fdatasync", fd);
}

int unlink(const char *path) {
    int64_t millis = faults->deletion_millis;
    if (millis == 0 || strstr(path, "/chunk_") == NULL)
        return unlinkat(AT_FDCWD, path, 0);
    __atomic_fetch_add(&faults->running_deletions, 1, __ATOMIC_SEQ_CST);
    for (; millis > 0 && faults->deletion_millis != 0; millis -= POLL_MILLIS)
        delay(POLL_MILLIS);
    int result = unlinkat(AT_FDCWD, path, 0);
    __atomic_fetch_sub(&faults->running_deletions, 1, __ATOMIC_SEQ_CST);
    return result;
}

int clock_gettime(clockid_t clock, struct timespec *now) {
    static int (*real)(clockid_t, struct timespec *);
    if (real == NULL)
        real = dlsym(RTLD_NEXT, "clock_gettime");
    int result = real(clock, now);
    if (result == 0 && (clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE))
        now->tv_sec += faults->clock_seconds;
    return result;
}

int gettimeofday(struct timeval *now, __attribute__((unused)) void *zone) {
    struct timespec precise;
    int result = clock_gettime(CLOCK_REALTIME, &precise);
    now->tv_sec = precise.tv_sec;
    now->tv_usec = precise.tv_nsec / 1000;
    return result;
}

time_t time(time_t *result) {
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    if (result != NULL)
        *result = now.tv_sec;
    return now.tv_sec;
}

/* The functions below are an NSS module (nss(5)) with one user and one group, which have the same name and ID. */
static char account[] = "web";
static char empty[] = "";
static char *no_members[] = {NULL};

static enum nss_status ask_directory(int matches, int *error) {
    while (faults->directory_state == DIRECTORY_SILENT)
        delay(POLL_MILLIS);
    if (faults->directory_state == DIRECTORY_FAILING) {
        *error = ECONNREFUSED;
        return NSS_STATUS_UNAVAIL;
    }
    return matches ? NSS_STATUS_SUCCESS : NSS_STATUS_NOTFOUND;
}

static enum nss_status find_user(int matches, struct passwd *user, int *error) {
    uid_t id = (uid_t) faults->directory_id;
    *user = (struct passwd) {account, empty, id, id, empty, empty, empty};
    return ask_directory(matches, error);
}

static enum nss_status find_group(int matches, struct group *group, int *error) {
    *group = (struct group) {account, empty, (gid_t) faults->directory_id, no_members};
    return ask_directory(matches, error);
}

#define UNUSED_BUFFER __attribute__((unused)) char *buffer, __attribute__((unused)) size_t size

enum nss_status _nss_lab_getpwnam_r(const char *name, struct passwd *user, UNUSED_BUFFER, int *error) {
    return find_user(strcmp(name, account) == 0, user, error);
}

enum nss_status _nss_lab_getpwuid_r(uid_t id, struct passwd *user, UNUSED_BUFFER, int *error) {
    return find_user(id == faults->directory_id, user, error);
}

enum nss_status _nss_lab_getgrnam_r(const char *name, struct group *group, UNUSED_BUFFER, int *error) {
    return find_group(strcmp(name, account) == 0, group, error);
}

enum nss_status _nss_lab_getgrgid_r(gid_t id, struct group *group, UNUSED_BUFFER, int *error) {
    return find_group(id == faults->directory_id, group, error);
}
