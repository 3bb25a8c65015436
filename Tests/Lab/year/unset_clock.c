/* For LD_PRELOAD: the wall clock is DAYS_BEHIND and unsynchronized until systemd-timesyncd's mark exists.
 * libfaketime won't do: it calls setenv before main, and the Swift runtime then finds no arguments. */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdlib.h>
#include <sys/timex.h>
#include <time.h>
#include <unistd.h>

#define REAL(name) ({ static __typeof__(name) *real; real ? real : (real = dlsym(RTLD_NEXT, #name)); })

static time_t lag(void) {
    const char *days = getenv("DAYS_BEHIND");
    return days && access("/run/systemd/timesync/synchronized", F_OK) != 0 ? atol(days) * 86400 : 0;
}

/* The kernel compares deadlines with the real time. Small ones are monotonic. */
static struct timespec real_deadline(struct timespec deadline) {
    if (deadline.tv_sec > 1000000000) deadline.tv_sec += lag();
    return deadline;
}

int adjtimex(struct timex *state) {
    state->status = STA_UNSYNC;
    return TIME_ERROR;
}

int clock_gettime(clockid_t clock, struct timespec *now) {
    int result = REAL(clock_gettime)(clock, now);
    if (clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE) now->tv_sec -= lag();
    return result;
}

int gettimeofday(struct timeval *now, void *zone) {
    int result = REAL(gettimeofday)(now, zone);
    now->tv_sec -= lag();
    return result;
}

time_t time(time_t *result) {
    time_t now = REAL(time)(NULL) - lag();
    if (result) *result = now;
    return now;
}

int sem_timedwait(sem_t *semaphore, const struct timespec *deadline) {
    struct timespec until = real_deadline(*deadline);
    return REAL(sem_timedwait)(semaphore, &until);
}

int pthread_cond_timedwait(pthread_cond_t *condition, pthread_mutex_t *mutex, const struct timespec *deadline) {
    struct timespec until = real_deadline(*deadline);
    return REAL(pthread_cond_timedwait)(condition, mutex, &until);
}
