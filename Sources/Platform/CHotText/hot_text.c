#define _GNU_SOURCE
#include "hot_text.h"

#include <link.h>
#include <stdint.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

// Added in Linux 5.18, so older headers lack it.
#define MADVISE_DONTNEED_LOCKED 24

// The linker defines these. The runtime reads the swift5 sections when it first needs a generic type.
extern char __executable_start[], __start_swift5_protocols[], __stop_swift5_typeref[], etext[];

// .ci/hot-text and its linker script put the hot text between these. In other builds, nothing lies between them.
__attribute__((section(".text.bramble_hot_start"))) void bramble_hot_start(void) {}
__attribute__((section(".text.bramble_hot_end"))) void bramble_hot_end(void) {}

static void evict(uintptr_t start, uintptr_t end) {
    uintptr_t mask = (uintptr_t)getpagesize() - 1;
    start = (start + mask) & ~mask;
    end &= ~mask;
    if (start < end) madvise((void *)start, end - start, MADVISE_DONTNEED_LOCKED);
}

// Evicts the read-only segments of a shared library, unless an idle node, a takeover or a request uses it.
static int trim_library(struct dl_phdr_info *library, size_t size, void *context) {
    static const char *const kept[] = {"/ld-",    "/libc.",  "/libm.",    "/libstdc++",  "/libgcc",   "/libnft",
                                       "/libmnl", "/libgmp", "/libgpiod", "/libsystemd", "/libswift", "/libFoundation"};
    const char *name = strrchr(library->dlpi_name, '/');
    // The executable and the vDSO have no path.
    if (!name) return 0;
    for (size_t index = 0; index < sizeof kept / sizeof *kept; index++) {
        if (strncmp(name, kept[index], strlen(kept[index])) == 0) return 0;
    }
    // The first segment has the headers that this loop reads, so it goes last.
    for (size_t index = library->dlpi_phnum; index-- > 0;) {
        const ElfW(Phdr) *segment = &library->dlpi_phdr[index];
        uintptr_t start = library->dlpi_addr + segment->p_vaddr;
        if (segment->p_type == PT_LOAD && !(segment->p_flags & PF_W)) evict(start, start + segment->p_memsz);
    }
    return 0;
}

void bramble_trim_text(void) {
    // Without the function order, the node thread's code would be evicted too.
    if ((uintptr_t)bramble_hot_end < (uintptr_t)bramble_hot_start + (uintptr_t)getpagesize()) return;
    dl_iterate_phdr(trim_library, NULL);
    const uintptr_t kept[][2] = {
        {(uintptr_t)__start_swift5_protocols, (uintptr_t)__stop_swift5_typeref},
        {(uintptr_t)bramble_hot_start, (uintptr_t)bramble_hot_end},
    };
    uintptr_t position = (uintptr_t)__executable_start;
    for (size_t index = 0; index < sizeof kept / sizeof *kept; index++) {
        uintptr_t start = kept[index][0], end = kept[index][1];
        // Another linker may arrange the sections differently.
        if (start < position || end <= start || end > (uintptr_t)etext) continue;
        mlock((void *)start, end - start);
        evict(position, start);
        position = end;
    }
    evict(position, (uintptr_t)etext);
}
