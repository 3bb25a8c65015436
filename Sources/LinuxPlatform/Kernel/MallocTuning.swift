internal import CLinux

/// What becomes of large blocks of memory that are not needed any more.
public enum MallocTuning {
    /// Has them go back to the system at once, from now on and for the whole process.
    ///
    /// Otherwise the C library keeps what it thinks will be needed again, for each thread by itself. In a process whose
    /// memory is locked that is memory taken from everybody.
    public static func fixMmapThreshold() { _ = bramble_return_blocks_from(128 << 10) }
}
