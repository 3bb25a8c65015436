#ifndef BRAMBLE_FILES_H
#define BRAMBLE_FILES_H
#include "headers.h"

/* syncfs(2): flushes the whole file system that contains `fd` to disk. */
static inline int bramble_sync_file_system(int fd) { return (int)syscall(SYS_syncfs, fd); }

/* fallocate(2) with FALLOC_FL_KEEP_SIZE: gives the file blocks for `length` bytes, without changing its size. */
static inline int bramble_preallocate(int fd, long length) { return (int)syscall(SYS_fallocate, fd, 1, 0L, length); }

/* renameat2(2) with RENAME_EXCHANGE, relative to the working directory (-100 is AT_FDCWD). */
static inline int bramble_exchange_files(const char *first, const char *second) {
    return (int)syscall(SYS_renameat2, -100, first, -100, second, 2);
}

#endif
