/// Decides which closed paths a new release inherits from the releases that it replaces.
///
/// It never compares their files, because a generator may rewrite and rename all of them in each build.
public enum InheritedPaths {
    /// Returns the sorted paths that are closed in a predecessor, and at which the new release may serve something.
    /// - Parameters:
    ///   - predecessors: The site's live release, and the one that is being rolled out.
    ///   - closed: The value of ``ClosedPages/pathsByRelease``.
    ///   - hasProxyRules: Whether the new release serves pages of another server, which may be at any path.
    ///   - hasFile: Whether the new release has a file at or below a path.
    public static func from(
        _ predecessors: [ClosedPages.Release], closed: [ClosedPages.Release: [String]],
        hasProxyRules: @autoclosure () -> Bool, hasFile: (String) -> Bool
    ) -> [String] {
        let paths = Set(predecessors.flatMap { closed[$0] ?? [] }).sorted()
        return paths.isEmpty || hasProxyRules() ? paths : paths.filter(hasFile)
    }
}
