#ifndef BRAMBLE_CARCHIVE_H
#define BRAMBLE_CARCHIVE_H
#include <archive.h>
#include <archive_entry.h>
#include <lzma.h>
// Swift can't import this macro.
static const uint32_t BRAMBLE_LZMA_CONCATENATED = LZMA_CONCATENATED;
#endif
