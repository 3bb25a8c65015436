/// The options of a site that come from the settings rather than from its files.
public struct SiteOptions: Hashable, Sendable {
    /// The page served for navigations to paths without a file; nil means 404.
    ///
    /// This is for single-page apps with client-side routing. Missing scripts, images and other subresources still get
    /// 404.
    public var fallback: String?
    /// Whether directories without an index page get a listing.
    public var hasListings: Bool

    /// Creates options. `fallback` is relative to the site's root.
    public init(fallback: String? = nil, hasListings: Bool = false) {
        self.fallback = fallback
        self.hasListings = hasListings
    }
}
