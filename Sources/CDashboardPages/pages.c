#include "pages.h"

// #embed is C23. Clang accepts it in earlier modes, and rebuilds this file when an embedded one changes.
#pragma clang diagnostic ignored "-Wc23-extensions"

#define BEGIN(path) {path, (const unsigned char[]){
#define END , 0}},

// Every file of the folder `web`, sorted by path. A test checks that none is missing.
static const dashboard_file files[] = {
    BEGIN("index.html")
#embed "web/index.html"
    END
};

const dashboard_file *dashboard_file_at(size_t index) {
    return index < sizeof files / sizeof *files ? &files[index] : NULL;
}
