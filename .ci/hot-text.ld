/* The compiler's private helpers have no symbol that hot-text could list. They are small, so all of them come first. */
SECTIONS { .text.private : { *(.text.bramble_hot_start) *(.text..L*) } } INSERT BEFORE .text;
