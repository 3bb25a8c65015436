#ifndef BRAMBLE_CYAML_H
#define BRAMBLE_CYAML_H
#include <yaml.h>
#endif
