/// The placeholder site that ships with Bramble in every new node's site folder. Any user-made site takes precedence
/// over it.
public enum PlaceholderSite {
    /// The hashes of the placeholder's `index.html` in every version that was shipped in an image.
    public static let indexPageHashes = Set(
        [
            "7997205f603523c5c1664bab0b898046ed293616529e438dd72d38cd0fe7ad42",
            "9d6ae1d9ab977edc79ca402f41283e41e60d5f019d38b37abf66589369a549ed",
            "b456658908e88e6e57f6ce96deb758b2fb68730536a378b4f5eb7afb64e6f890",
            "d58dcf330c2c51f915032bbf87650e1b8f888f11cd0b720c50dda861b7a41ac0",
            "8c5b7719f774815c4bb1a11dec10b3e8746af714013e18441dd9c0a53af0a7a0",
            "b638c8e3238e1a071d41a94db14cbb41ad5b6b09ffaf37eb35237e44f8d56ee5",
            "4e2be2e1e9eb1f976edda412f620c7a214c795e7a582f0b8abe3b1ce6b204043",
            "a7aa5924ed4f12294bdbd1879ed1ff8980c7d034a5dfe0d038e24f27c0d76b5d",
            "8622da3a998a530f572086da703ac1d40a5118cd575060250f91169dac8f7594",
        ].compactMap { ObjectID($0) })

    /// The names of the placeholder's files.
    public static let files: Set = ["404.html", "bramble.svg", "index.html", "live.js", "style.css"]

    /// Whether a release consists only of the placeholder site.
    public static func isEntireContent(of manifest: Manifest) -> Bool { isPlaceholder(manifest.files) }

    /// Whether the files of a release are only those of the placeholder site.
    public static func isPlaceholder(_ entries: Manifest.Entries) -> Bool {
        hasIndexPage(entries) && entries.count <= files.count && entries.allSatisfy { files.contains($0.path) }
    }

    /// Whether a release's `index.html` is the placeholder page.
    public static func matchesIndexPage(_ manifest: Manifest) -> Bool { hasIndexPage(manifest.files) }

    private static func hasIndexPage(_ entries: Manifest.Entries) -> Bool {
        entries["index.html"].map { indexPageHashes.contains($0.object) } ?? false
    }
}
