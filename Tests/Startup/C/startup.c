// The tests share one process, and swift-testing has no hook that runs before all of them.
#include "startup.h"

__attribute__((constructor)) static void start(void) { bramble_register_features(); }
