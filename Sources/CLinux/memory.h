#ifndef BRAMBLE_MEMORY_H
#define BRAMBLE_MEMORY_H
#include <malloc.h>

/* Blocks of at least so many bytes come from the system and go back to it as soon as they are freed. Without this glibc
   raises the threshold with each large block that is freed, up to 32 MB, and keeps the later ones. 1, or 0 on error. */
static inline int bramble_set_mmap_threshold(int bytes) { return mallopt(M_MMAP_THRESHOLD, bytes); }

/* Where the linker puts the program's code, with tables that only its start needs. Nothing can be written there. */
extern char __executable_start[], etext[];

/* MADV_DONTNEED_LOCKED, of Linux 5.18. */
#define BRAMBLE_MADV_DONTNEED_LOCKED 24

/* Takes the program's code out of its memory. The system brings back what is used again, nearly always without reading it. */
static inline int bramble_evict_text_pages(void) {
    uintptr_t page = (uintptr_t)getpagesize(), start = (uintptr_t)__executable_start, end = (uintptr_t)etext & ~(page - 1);
    return madvise((void *)start, end - start, BRAMBLE_MADV_DONTNEED_LOCKED);
}

#endif
