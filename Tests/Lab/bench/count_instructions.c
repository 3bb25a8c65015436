/* A plugin for qemu-user that counts each thread's instructions, in the file that INSTRUCTION_COUNTS names.
   Debian has no header for plugins, so this declares the three functions that it needs. */
#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>

#define MAX_THREADS 512

struct block;
void qemu_plugin_register_vcpu_tb_trans_cb(uint64_t id, void (*callback)(uint64_t, struct block *));
void qemu_plugin_register_vcpu_tb_exec_cb(struct block *, void (*callback)(unsigned, void *), int flags, void *data);
size_t qemu_plugin_tb_n_insns(const struct block *);

int qemu_plugin_version = API_VERSION;
static uint64_t *counts;

static void on_execution(unsigned thread, void *instructions) {
    if (thread < MAX_THREADS) counts[thread] += (uintptr_t)instructions;
}

static void on_translation(uint64_t id, struct block *block) {
    qemu_plugin_register_vcpu_tb_exec_cb(block, on_execution, 0, (void *)qemu_plugin_tb_n_insns(block));
}

int qemu_plugin_install(uint64_t id, const void *info, int argc, char **argv) {
    int file = open(getenv("INSTRUCTION_COUNTS"), O_RDWR | O_CLOEXEC);
    counts = mmap(NULL, MAX_THREADS * sizeof *counts, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
    if (counts == MAP_FAILED) return 1;
    qemu_plugin_register_vcpu_tb_trans_cb(id, on_translation);
    return 0;
}
