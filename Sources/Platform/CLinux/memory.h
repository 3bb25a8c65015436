#ifndef BRAMBLE_MEMORY_H
#define BRAMBLE_MEMORY_H
#include <malloc.h>

/* Fixes M_MMAP_THRESHOLD, so that blocks of at least `bytes` return to the kernel when freed. Otherwise glibc raises
   the threshold with each large free, up to 32 MB, and caches later blocks. Returns 1, or 0 on error. */
static inline int bramble_set_mmap_threshold(int bytes) { return mallopt(M_MMAP_THRESHOLD, bytes); }

#endif
