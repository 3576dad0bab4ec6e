// Preloaded into a node of the chaos drill. It fills the node's disk, or stops the node right after a durable write.
// The drill gives its orders in the file that DISK_FAULTS names. Logs use write(), which is left alone.
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

struct orders {
    _Atomic unsigned char is_full;
    _Atomic unsigned char signal; // sent once, after the next sync of a matching file; 0 for none
    char pattern[126];            // a part of that file's path
};

static struct orders none, *orders = &none;

__attribute__((constructor)) static void attach(void) {
    const char *path = getenv("DISK_FAULTS");
    int file = path ? open(path, O_RDWR | O_CLOEXEC) : -1;
    orders = mmap(NULL, sizeof *orders, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
    if (orders == MAP_FAILED) {
        perror("DISK_FAULTS");
        _exit(125);
    }
    close(file);
}

static bool matches(int file, const char *pattern) {
    char link[32], path[PATH_MAX] = "";
    snprintf(link, sizeof link, "/proc/self/fd/%d", file);
    return readlink(link, path, sizeof path - 1) > 0 && strstr(path, pattern);
}

static int after_sync(int file, long outcome) {
    if (outcome == 0 && orders->signal && matches(file, orders->pattern)) {
        int signal = atomic_exchange(&orders->signal, 0);

        // Sent to this thread, it takes effect before the call returns.
        if (signal) raise(signal);
    }
    return (int)outcome;
}

static bool is_full(void) {
    if (orders->is_full) errno = ENOSPC;
    return orders->is_full;
}

int fsync(int file) { return after_sync(file, syscall(SYS_fsync, file)); }

int fdatasync(int file) { return after_sync(file, syscall(SYS_fdatasync, file)); }

// LMDB commits with a write to a file that it has opened with O_DSYNC.
ssize_t pwrite64(int file, const void *bytes, size_t count, off64_t offset) {
    ssize_t written = is_full() ? -1 : syscall(SYS_pwrite64, file, bytes, count, offset);
    if (written > 0 && orders->signal && fcntl(file, F_GETFL) & O_DSYNC) after_sync(file, 0);
    return written;
}

ssize_t pwrite(int file, const void *bytes, size_t count, off_t offset) { return pwrite64(file, bytes, count, offset); }

ssize_t pwritev64(int file, const struct iovec *parts, int count, off64_t offset) {
    return is_full() ? -1 : syscall(SYS_pwritev, file, parts, count, offset, 0);
}

int fallocate64(int file, int mode, off64_t offset, off64_t length) {
    return is_full() ? -1 : (int)syscall(SYS_fallocate, file, mode, offset, length);
}
