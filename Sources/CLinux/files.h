#ifndef BRAMBLE_FILES_H
#define BRAMBLE_FILES_H
#include "headers.h"

/* syncfs(2): flushes the whole file system that contains `fd` to disk. */
static inline int bramble_sync_file_system(int fd) { return (int)syscall(SYS_syncfs, fd); }

#endif
