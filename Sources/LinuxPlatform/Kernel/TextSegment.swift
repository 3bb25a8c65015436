internal import CLinux

/// The program's own code in memory.
public enum TextSegment {
    /// Has all of it leave the memory; what is used again comes back by itself.
    ///
    /// Two thirds of what a start needs is never used again, and in a process whose memory is locked it would stay for ever.
    public static func evictPages() { _ = bramble_release_code() }
}
