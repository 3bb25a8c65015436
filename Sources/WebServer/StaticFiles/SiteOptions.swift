/// What a site does beyond what its files and rules say.
public struct SiteOptions: Hashable, Sendable {
    /// The path of the page that visitors get who open an address without a file; nil for "404 Not Found".
    ///
    /// It is for apps that read the address in the browser. Scripts, images and the like that are missing stay missing.
    public var fallback: String?
    /// Whether folders without a first page show what is in them.
    public var hasListings: Bool

    /// `fallback` is relative to the top of the site.
    public init(fallback: String? = nil, hasListings: Bool = false) {
        self.fallback = fallback
        self.hasListings = hasListings
    }
}
