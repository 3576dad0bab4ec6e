// driven-time COMMAND...: runs a command and all its descendants on one clock, which jumps while they all wait.
// A run therefore takes the CPU time that it needs, and a slow or busy machine makes nobody miss a deadline.
#define _GNU_SOURCE
#include "clock.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

// A jump goes this far beyond the first deadline, so that it serves several. No timer is later than that.
// A command that measures latency asks for less in DRIVEN_SLACK_MS, and pays with more jumps.
static int64_t slack = 40 * MILLISECOND;

// While a thread works, the clock runs so many times slower than real time. It must run, or a spin would never end.
#define SLOWDOWN 20

// The clock runs at most so many times faster than real time, because the kernel's own timers are not driven.
#define SPEEDUP 100

// An absolute timeout that the library does not see lies this far ahead for the kernel, so that nobody spins on one.
#define HEAD_START (10 * 86400 * SECOND)

#define MAX_THREADS 8192

static struct driven_clock *shared;
static int states[MAX_THREADS], state_count; // the open stat file of each descendant's threads
static pid_t processes[MAX_THREADS];         // the driver and its descendants
static int process_count;
static volatile sig_atomic_t interruption;

static void on_interrupt(int signal) { interruption = signal; }

static _Noreturn void fail(const char *what) {
    fprintf(stderr, "error: driven-time: %s: %s\n", what, strerror(errno));
    exit(125);
}

static int64_t read_clock(clockid_t clock) {
    struct timespec now;
    clock_gettime(clock, &now);
    return nanoseconds_of(&now);
}

static void pause_for(int64_t duration) {
    struct timespec time = timespec_of(duration);
    nanosleep(&time, NULL);
}

// Opens the stat files of a process and its descendants, and sends them a signal unless that is 0.
static void visit(pid_t process, int signal) {
    char path[64];
    snprintf(path, sizeof path, "/proc/%d/task", process);
    DIR *threads = opendir(path);
    if (!threads) return; // It has ended.
    bool is_driver = process == shared->driver;
    if (process_count < MAX_THREADS) processes[process_count++] = process;
    for (struct dirent *entry; (entry = readdir(threads));) {
        int thread = atoi(entry->d_name);
        if (thread == 0) continue;
        snprintf(path, sizeof path, "/proc/%d/task/%d/stat", process, thread);
        if (!is_driver && state_count < MAX_THREADS && (states[state_count] = open(path, O_RDONLY)) >= 0) state_count++;
        snprintf(path, sizeof path, "/proc/%d/task/%d/children", process, thread);
        FILE *children = fopen(path, "r");
        if (!children && is_driver) fail("this kernel lists no children in /proc");
        if (!children) continue;
        for (pid_t child; fscanf(children, "%d", &child) == 1;) visit(child, signal);
        fclose(children);
    }
    closedir(threads);
    if (signal && !is_driver) kill(process, signal);
}

static void visit_all(int signal) {
    while (state_count > 0) close(states[--state_count]);
    process_count = 0;
    visit(shared->driver, signal);
}

// Whether a thread belongs to a child of a known process. Every descendant's threads do, or those of a new ancestor.
static bool is_descendant(long thread) {
    char text[128];
    snprintf(text, sizeof text, "/proc/%ld/stat", thread);
    int file = open(text, O_RDONLY);
    if (file < 0) return false; // It has ended.
    memset(text, 0, sizeof text);
    char *name_end = read(file, text, sizeof text - 1) > 0 ? strrchr(text, ')') : NULL;
    close(file);
    for (int i = 0; name_end && i < process_count; i++) {
        if (processes[i] == atoi(name_end + strlen(") S "))) return true;
    }
    return false;
}

// Whether a descendant has started a thread or process since the last call. The last field of loadavg is the newest id
// of the whole machine.
static bool has_new_threads(void) {
    static int file = -1;
    static long newest;
    char text[128] = "";
    if (file < 0 && (file = open("/proc/loadavg", O_RDONLY)) < 0) fail("/proc/loadavg");
    if (pread(file, text, sizeof text - 1, 0) <= 0) fail("/proc/loadavg");
    long before = newest;
    newest = atol(strrchr(text, ' '));
    if (process_count == 0 || newest < before || newest - before > state_count) return true;
    while (before < newest) {
        if (is_descendant(++before)) return true;
    }
    return false;
}

// A thread is busy while it runs, waits for a CPU, or waits for the disk.
static bool is_any_busy(void) {
    for (int at = 0; at < state_count; at++) {
        char text[64] = "";
        char *name_end = pread(states[at], text, sizeof text - 1, 0) > 0 ? strrchr(text, ')') : NULL;
        if (name_end && (name_end[2] == 'R' || name_end[2] == 'D')) {
            // A few threads do nearly all the work, so they move to the front.
            int busy = states[at];
            memmove(states + 1, states, (size_t)at * sizeof *states);
            states[0] = busy;
            return true;
        }
    }
    return false;
}

// Work can move to a thread that the scan has passed. It then almost always reads the clock, which moves it.
static bool is_idle(void) {
    int64_t before = shared->now;
    if (is_any_busy()) return false;
    if (has_new_threads()) {
        visit_all(0);
        if (is_any_busy()) return false;
    }
    return shared->now == before;
}

// Wakes who is due, again if it has missed the signal or is stopped. Returns the time to the next deadline.
static int64_t wake(void) {
    int64_t now = shared->now, next = now + SECOND;
    for (struct waiter *waiter = shared->waiters; waiter < shared->waiters + MAX_WAITERS; waiter++) {
        int64_t deadline = waiter->deadline;
        if (deadline > now) {
            next = deadline < next ? deadline : next;
        } else if (deadline != 0) {
            pid_t thread = waiter->thread;
            waiter->limit.tv_sec = 0;
            if (tgkill(waiter->process, thread, WAKE_SIGNAL) != 0 && errno == ESRCH
                && atomic_compare_exchange_strong(&waiter->deadline, &deadline, 0)) {
                waiter->thread = 0; // Its process was killed in the wait.
            }
        }
    }
    return next - now;
}

// Returns the command's status. Orphans become children of the driver, and are reaped here too.
static int drive(pid_t command) {
    for (int64_t pause = 0, before = read_clock(CLOCK_MONOTONIC); !interruption;) {
        int status;
        for (pid_t ended; (ended = waitpid(-1, &status, WNOHANG)) > 0;) {
            if (ended == command) return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
        }

        int64_t step = is_idle() ? wake() + slack : 0, now = read_clock(CLOCK_MONOTONIC);
        shared->now += step + (now - before) / SLOWDOWN;
        before = now;
        wake();

        // The longer the work lasts, the less often the driver takes the CPU to look at it.
        pause = step ? step / SPEEDUP : pause < 4 * MILLISECOND ? pause + pause / 4 : pause;
        pause = pause > 0 ? pause : MILLISECOND;
        pause_for(pause);
    }
    return 128 + interruption;
}

static void share_clock(void) {
    int file = memfd_create("driven-clock", MFD_CLOEXEC);
    if (file < 0 || ftruncate(file, sizeof *shared) != 0) fail("no shared memory");
    shared = mmap(NULL, sizeof *shared, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
    if (shared == MAP_FAILED) fail("no shared memory");
    shared->driver = getpid();
    shared->now = read_clock(CLOCK_MONOTONIC) + HEAD_START;
    shared->epoch = read_clock(CLOCK_REALTIME) - shared->now;

    char path[PATH_MAX] = "", library[PATH_MAX + 32];
    if (readlink("/proc/self/exe", path, sizeof path - 1) < 0) fail("/proc/self/exe");
    *strrchr(path, '/') = '\0';
    if (strpbrk(path, " :")) errno = EINVAL, fail("LD_PRELOAD takes no folder with a space or a colon in its name");
    snprintf(library, sizeof library, "%s/driven-clock.so", path);
    if (access(library, R_OK) != 0) fail(library);
    setenv("LD_PRELOAD", library, 1);
    snprintf(path, sizeof path, "/proc/%d/fd/%d", shared->driver, file);
    setenv(CLOCK_VARIABLE, path, 1);
}

int main(int count, char **arguments) {
    if (count < 2) {
        fputs("Usage: driven-time COMMAND [ARGUMENT...]\n", stderr);
        return 2;
    }

    const char *slack_ms = getenv("DRIVEN_SLACK_MS");
    if (slack_ms && (slack = atoi(slack_ms) * MILLISECOND) <= 0) errno = EINVAL, fail("DRIVEN_SLACK_MS");

    // A process has one clock, so a driver below another one only runs the command.
    bool is_driven = getenv(CLOCK_VARIABLE);
    if (!is_driven) share_clock();
    if (!is_driven && prctl(PR_SET_CHILD_SUBREAPER, 1) != 0) fail("cannot adopt orphans");
    pid_t command = is_driven ? 0 : fork();
    if (command < 0) fail("cannot start the command");
    if (command == 0) {
        execvp(arguments[1], arguments + 1);
        fail(arguments[1]);
    }

    struct rlimit files;
    getrlimit(RLIMIT_NOFILE, &files);
    setrlimit(RLIMIT_NOFILE, &(struct rlimit){files.rlim_max, files.rlim_max});
    signal(SIGINT, on_interrupt);
    signal(SIGTERM, on_interrupt);
    signal(SIGHUP, on_interrupt);
    int status = drive(command);

    // Nothing can go on without the clock, so no descendant outlives the driver.
    do visit_all(SIGKILL);
    while (wait(NULL) > 0);
    return status;
}
