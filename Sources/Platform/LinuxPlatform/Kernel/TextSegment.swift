internal import CHotText

/// The code pages of the executable and its libraries in memory.
public enum TextSegment {
    /// Locks the code of an idle node, a takeover and a request, and evicts the rest.
    ///
    /// A page fault maps at least 64 KiB, and locked memory would keep them forever. So the release build links that
    /// code together (`make hot-text`). Other pages are faulted back in when used, nearly always from the page cache.
    /// Call it on a thread with normal scheduling.
    public static func trim() {
        // This takes the mmap lock, so avoid priority inversion for the node thread.
        _ = RealTime.setPriority(1)
        defer { RealTime.dropPriority() }
        bramble_trim_text()
    }
}
