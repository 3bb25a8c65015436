internal import CLinux

/// The executable's code pages in memory.
public enum TextSegment {
    /// Evicts all code pages (MADV_DONTNEED_LOCKED). Pages that are used again are faulted back in.
    ///
    /// Two thirds of the code run at startup is never used again, and locked memory would keep it resident forever.
    public static func evictPages() { _ = bramble_evict_text_pages() }
}
