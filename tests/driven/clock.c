// Preloaded into each driven process. It gives libc's clocks and timeouts the driver's time, for the calls that .NET,
// anvil and Node.js use. It makes system calls itself, because dlsym allocates, and allocators read the clock.
#define _GNU_SOURCE
#include "clock.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <unistd.h>

// Each reading moves the clock, so that no duration is zero and a loop that spins on the clock ends.
#define READING 100

// .NET's finalizer thread times the CPU's pause instruction for up to 4 microseconds, and scales all spins by the
// result. With shorter readings than that it finds the instruction free, and each spin lasts hundreds of times longer.
#define CALIBRATING_THREAD ".NET Finalizer"
#define CALIBRATING_READING 8000

// A thread names itself within so many readings.
#define UNNAMED_READINGS 16

// Runtimes back off from a lock with shorter waits than this. They take real time, since the lock's holder is busy.
#define BACKOFF (3 * MILLISECOND)

// After so much real time a waiter looks whether the driver still lives.
#define LONGEST_WAIT SECOND

static struct driven_clock *shared;

static void on_wake(int signal) { (void)signal; }

static _Noreturn void fail(const char *message) {
    (void)!write(STDERR_FILENO, message, strlen(message));
    _exit(125);
}

__attribute__((constructor)) static void attach(void) {
    if (shared) return;
    const char *path = getenv(CLOCK_VARIABLE);
    int file = path ? open(path, O_RDWR | O_CLOEXEC) : -1;
    void *memory = mmap(NULL, sizeof *shared, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
    if (memory == MAP_FAILED) fail("driven time: " CLOCK_VARIABLE " does not name a running driver's clock\n");
    close(file);
    sigaction(WAKE_SIGNAL, &(struct sigaction){.sa_handler = on_wake, .sa_flags = SA_RESTART}, NULL);
    shared = memory;
}

static bool is_calibrating(void) {
    static _Thread_local __attribute__((tls_model("initial-exec"))) int readings, answer;
    if (readings < UNNAMED_READINGS) {
        char name[16] = "";
        readings++;
        answer = prctl(PR_GET_NAME, name) == 0 && strcmp(name, CALIBRATING_THREAD) == 0;
    }
    return answer;
}

static int64_t monotonic(void) {
    attach();
    return atomic_fetch_add(&shared->now, is_calibrating() ? CALIBRATING_READING : READING);
}

static int64_t wall(void) {
    int64_t now = monotonic();
    return now + shared->epoch;
}

static int64_t real_monotonic(void) {
    struct timespec now;
    syscall(SYS_clock_gettime, CLOCK_MONOTONIC, &now);
    return nanoseconds_of(&now);
}

static struct waiter *enter(int64_t deadline, int64_t real_limit) {
    pid_t thread = gettid();
    for (int i = 0; i < MAX_WAITERS; i++) {
        struct waiter *waiter = &shared->waiters[(thread + i) % MAX_WAITERS];
        if (atomic_compare_exchange_strong(&waiter->thread, &(pid_t){0}, thread)) {
            waiter->process = getpid();
            waiter->limit = timespec_of(real_monotonic() + real_limit);
            waiter->deadline = deadline;
            return waiter;
        }
    }
    fail("driven time: more threads wait than MAX_WAITERS\n");
}

// Returns whether the deadline has come.
static bool leave(struct waiter *waiter) {
    int error = errno;
    bool is_due = shared->now >= atomic_exchange(&waiter->deadline, 0);
    waiter->thread = 0;
    if (!is_due && kill(shared->driver, 0) != 0 && errno == ESRCH) fail("driven time: the driver has ended\n");
    errno = error;
    return is_due;
}

int clock_gettime(clockid_t clock, struct timespec *time) {
    switch (clock) {
    case CLOCK_MONOTONIC:
    case CLOCK_MONOTONIC_COARSE: *time = timespec_of(monotonic()); return 0;
    case CLOCK_REALTIME:
    case CLOCK_REALTIME_COARSE: *time = timespec_of(wall()); return 0;
    default: return (int)syscall(SYS_clock_gettime, clock, time);
    }
}

int gettimeofday(struct timeval *restrict time, void *restrict zone) {
    (void)zone;
    int64_t now = wall();
    *time = (struct timeval){now / SECOND, now % SECOND / 1000};
    return 0;
}

time_t time(time_t *seconds) {
    time_t now = wall() / SECOND;
    if (seconds) *seconds = now;
    return now;
}

// The driver ends this wait by setting the limit to 0 and sending a signal, after which libc reads the limit again.
int pthread_cond_timedwait(pthread_cond_t *condition, pthread_mutex_t *mutex, const struct timespec *until) {
    int64_t now = monotonic(), deadline = nanoseconds_of(until);

    // The condition's clock is private to libc, but the two clocks are decades apart.
    if (deadline > shared->epoch) deadline -= shared->epoch;
    bool is_backoff = deadline - now <= BACKOFF;
    struct waiter *waiter = enter(deadline > now ? deadline : now, is_backoff ? deadline - now : LONGEST_WAIT);
    int outcome = pthread_cond_clockwait(condition, mutex, CLOCK_MONOTONIC, &waiter->limit);
    bool is_due = leave(waiter);

    // Before the deadline it is a spurious wakeup, which every caller must expect.
    return outcome == ETIMEDOUT && !is_due && !is_backoff ? 0 : outcome;
}

// Repeats a system call with a real timeout until it has a result, or the driven timeout is over.
#define WAIT(timeout, call)                                                                                            \
    for (int64_t deadline = monotonic() + (timeout);;) {                                                               \
        struct waiter *waiter = enter(deadline, LONGEST_WAIT);                                                         \
        int outcome = (int)(call);                                                                                     \
        bool is_due = leave(waiter);                                                                                   \
        if (outcome > 0 || (outcome < 0 && errno != EINTR)) return outcome;                                            \
        if (is_due) return 0;                                                                                          \
        if (outcome < 0) return -1;                                                                                    \
    }

int epoll_pwait(int file, struct epoll_event *events, int count, int timeout, const sigset_t *mask) {
    if (timeout <= 0) return (int)syscall(SYS_epoll_pwait, file, events, count, timeout, mask, _NSIG / 8);
    WAIT(timeout * MILLISECOND,
         syscall(SYS_epoll_pwait, file, events, count, (int)(LONGEST_WAIT / MILLISECOND), mask, _NSIG / 8))
}

int epoll_wait(int file, struct epoll_event *events, int count, int timeout) {
    return epoll_pwait(file, events, count, timeout, NULL);
}

int poll(struct pollfd *files, nfds_t count, int timeout) {
    if (timeout <= 0) return ppoll(files, count, timeout < 0 ? NULL : &(struct timespec){0}, NULL);
    struct timespec limit = timespec_of(LONGEST_WAIT);
    WAIT(timeout * MILLISECOND, ppoll(files, count, &limit, NULL))
}

static int sleep_for(int64_t duration) {
    struct timespec limit = timespec_of(LONGEST_WAIT);
    WAIT(duration, ppoll(NULL, 0, &limit, NULL))
}

int nanosleep(const struct timespec *duration, struct timespec *left) {
    if (nanoseconds_of(duration) <= BACKOFF) return clock_nanosleep(CLOCK_MONOTONIC, 0, duration, NULL), 0;
    int64_t deadline = monotonic() + nanoseconds_of(duration);
    int outcome = sleep_for(nanoseconds_of(duration));
    int64_t rest = deadline - monotonic();
    if (left) *left = timespec_of(rest > 0 ? rest : 0);
    return outcome;
}
