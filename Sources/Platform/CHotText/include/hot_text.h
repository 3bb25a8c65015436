// The hot text: the functions in .ci/hot-text, which the release build links next to each other.
#pragma once

/// Locks the hot text and Swift's type metadata, and unmaps the other read-only pages of the executable and of rarely
/// used libraries, even if locked.
void bramble_trim_text(void);
