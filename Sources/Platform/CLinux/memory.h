#ifndef BRAMBLE_MEMORY_H
#define BRAMBLE_MEMORY_H
#include <malloc.h>

/* Fixes M_MMAP_THRESHOLD, so that blocks of at least `bytes` return to the kernel when freed. Otherwise glibc raises
   the threshold with each large free, up to 32 MB, and caches later blocks. Returns 1, or 0 on error. */
static inline int bramble_set_mmap_threshold(int bytes) { return mallopt(M_MMAP_THRESHOLD, bytes); }

/* Linker symbols that bound the executable's code and the read-only tables used at startup. */
extern char __executable_start[], etext[];

/* Added in Linux 5.18, so older headers lack it. */
#define BRAMBLE_MADV_DONTNEED_LOCKED 24

/* Evicts the executable's code pages, even if locked. Pages that are used again fault back in, nearly always from the
   page cache. */
static inline int bramble_evict_text_pages(void) {
    uintptr_t page = (uintptr_t)getpagesize(), start = (uintptr_t)__executable_start, end = (uintptr_t)etext & ~(page - 1);
    return madvise((void *)start, end - start, BRAMBLE_MADV_DONTNEED_LOCKED);
}

#endif
