internal import CHotText

/// The code pages of the executable and its libraries in memory.
public enum TextSegment {
    /// Locks the code of an idle node, a takeover and a request, and evicts the rest.
    ///
    /// A page fault maps at least 64 KiB, and locked memory would keep them forever. So the release build links that
    /// code together (`make hot-text`). Other pages are faulted back in when used, nearly always from the page cache.
    public static func trim() { bramble_trim_text() }
}
