#ifndef BRAMBLE_CEXPAT_H
#define BRAMBLE_CEXPAT_H
#include <expat.h>
#endif
