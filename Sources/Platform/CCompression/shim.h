#ifndef BRAMBLE_CCOMPRESSION_H
#define BRAMBLE_CCOMPRESSION_H
#include <brotli/decode.h>
#include <brotli/encode.h>
#include <zlib.h>
#include <zstd.h>
#endif
