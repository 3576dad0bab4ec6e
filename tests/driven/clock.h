// The memory that the driver shares with every process that it drives.
#pragma once

#include <signal.h>
#include <stdatomic.h>
#include <stdint.h>
#include <time.h>

#define CLOCK_VARIABLE "DRIVEN_CLOCK"
#define MILLISECOND INT64_C(1000000)
#define SECOND INT64_C(1000000000)
#define MAX_WAITERS 2048

// Processes ignore this signal by default, so one that has replaced its program takes no harm from it.
#define WAKE_SIGNAL SIGURG

// A thread in a wait with a timeout.
struct waiter {
    _Atomic pid_t thread;     // 0 while the entry is free
    pid_t process;
    _Atomic int64_t deadline; // on the driven monotonic clock; 0 until the entry is filled in
    struct timespec limit;    // what the kernel waits for, on the real monotonic clock
};

struct driven_clock {
    _Atomic int64_t now; // the monotonic clock, in nanoseconds
    int64_t epoch;       // the wall clock at monotonic 0
    pid_t driver;
    struct waiter waiters[MAX_WAITERS];
};

static inline int64_t nanoseconds_of(const struct timespec *time) {
    return time->tv_sec >= INT64_MAX / SECOND / 2 ? INT64_MAX / 2 : time->tv_sec * SECOND + time->tv_nsec;
}

static inline struct timespec timespec_of(int64_t nanoseconds) {
    return (struct timespec){nanoseconds / SECOND, nanoseconds % SECOND};
}
