#ifndef BRAMBLE_CCRYPT_H
#define BRAMBLE_CCRYPT_H
#include <crypt.h>
#endif
