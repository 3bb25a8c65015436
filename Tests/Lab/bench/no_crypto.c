/* Preloaded into an arm64 program, this hides the AES, PMULL and SHA instructions, which Pis before the Pi 5 lack.
   All of QEMU's arm64 processors have them. */
#define AT_HWCAP 16
#define HWCAP_CRYPTO (1 << 3 | 1 << 4 | 1 << 5 | 1 << 6)

unsigned long __getauxval(unsigned long type);

unsigned long getauxval(unsigned long type) { return __getauxval(type) & ~(type == AT_HWCAP ? HWCAP_CRYPTO : 0UL); }
