internal import CLinux

/// Settings for glibc's allocator (mallopt(3)).
public enum MallocTuning {
    /// Fixes M_MMAP_THRESHOLD at 128 KiB for the process, so that large blocks return to the kernel when freed.
    ///
    /// Otherwise glibc caches them in its per-thread arenas. That takes RAM from all other processes.
    public static func fixMmapThreshold() { _ = bramble_set_mmap_threshold(128 << 10) }
}
