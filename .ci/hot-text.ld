SECTIONS {
    /* These prebuilt objects have one section each. A hot helper of the same name would make all of it hot. */
    .text.prebuilt : { *libswift_RegexParser.a:*(.text) *libFoundationEssentials.a:*Plist*(.text) }
    /* The compiler's private helpers have no symbol that hot-text could list. They are small, so all of them come first. */
    .text.private : { *(.text.bramble_hot_start) *(.text..L*) }
} INSERT BEFORE .text;
