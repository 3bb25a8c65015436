// The dashboard's HTML, CSS and JavaScript files, embedded in the program.
#pragma once
#include <stddef.h>

/// One file of the folder `web`.
typedef struct {
    /// The path below that folder, such as "pages/sites.js".
    const char *path;
    /// The UTF-8 content, terminated by NUL.
    const unsigned char *text;
} dashboard_file;

/// Returns the file with this index, or NULL after the last one.
const dashboard_file *dashboard_file_at(size_t index);
