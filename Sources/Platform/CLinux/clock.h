#ifndef BRAMBLE_CLOCK_H
#define BRAMBLE_CLOCK_H
#include <string.h>
#include <sys/timex.h>

/* Returns 1 if the kernel reports the clock as synchronized (by NTP), 0 if not, and -1 if adjtimex(2) is denied. */
static inline int bramble_clock_is_synchronized(void) {
    struct timex state;
    memset(&state, 0, sizeof state);
    int result = adjtimex(&state);
    if (result < 0) return -1;
    return result != TIME_ERROR && !(state.status & STA_UNSYNC);
}

#endif
