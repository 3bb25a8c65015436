#ifndef BRAMBLE_CLOCK_H
#define BRAMBLE_CLOCK_H
#include <string.h>
#include <sys/timex.h>

/* Whether something keeps the system's clock in step: 1 or 0; -1 where asking is forbidden. */
static inline int bramble_clock_is_synchronized(void) {
    struct timex state;
    memset(&state, 0, sizeof state);
    int result = adjtimex(&state);
    if (result < 0) return -1;
    return result != TIME_ERROR && !(state.status & STA_UNSYNC);
}

#endif
