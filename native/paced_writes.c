// Keeps a large commit of LMDB from filling the disk's queue, where a flashblock's flush would wait behind it.
// LMDB writes all pages to the page cache and then flushes them at once. The linker sends its writes through here.
#define _GNU_SOURCE 1
#include <errno.h>
#include <fcntl.h>
#include <sys/uio.h>

// About a millisecond of a disk's time.
enum { step_bytes = 512 << 10 };

static __thread size_t unpaced_bytes;

ssize_t __real_pwrite(int file, const void *bytes, size_t length, off_t offset);
ssize_t __real_writev(int file, const struct iovec *parts, int count);

// Waits for the step before, and starts this one. Linux reports a failed write only once, so the commit must fail here.
static int pace(int file) {
    if (unpaced_bytes < step_bytes) return 0;
    unpaced_bytes = 0;
    if (sync_file_range(file, 0, 0, SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE) == 0) return 0;

    // Some sandboxes lack the call. LMDB's own flush makes the commit durable in any case.
    return errno == ENOSYS || errno == EPERM ? 0 : -1;
}

static ssize_t counted(ssize_t written) {
    if (written > 0) unpaced_bytes += written;
    return written;
}

ssize_t __wrap_pwrite(int file, const void *bytes, size_t length, off_t offset) {
    return pace(file) ? -1 : counted(__real_pwrite(file, bytes, length, offset));
}

ssize_t __wrap_writev(int file, const struct iovec *parts, int count) {
    return pace(file) ? -1 : counted(__real_writev(file, parts, count));
}
