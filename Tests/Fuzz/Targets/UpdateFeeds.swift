import Outside

@testable import SystemUpdates

extension FuzzTarget {
    /// The `update.json` that `[update] from` names.
    static let updateFeed = FuzzTarget("update-feed", maxLength: 2000) {
        ["a.raucb", "../b/a.raucb?x=1", "https://example.net/a.raucb"].map { url in
            let digest = String(repeating: "0f", count: 32)
            let bundle = #"{"compatible": "bramble", "url": "\#(url)", "sha256": "\#(digest)", "size": 123}"#
            return Array(#"{"version": "1.2+3", "notes": [1], "bundles": [\#(bundle)]}"#.utf8)
        }
    } check: { bytes throws(Violation) in
        guard let feed = try? UpdateFeed(bytes, url: "https://example.org/latest/update.json") else { return }
        let texts = [feed.version] + feed.bundles.flatMap { [$0.compatible, $0.url] }
        try require(texts.joined().utf8.allSatisfy { (0x20...0x7E).contains($0) }, "a control character")
        try require(feed.bundles.count <= UpdateFeed.maxBundles, "too many bundles")
        for bundle in feed.bundles {
            try require(bundle.url.lowercased().hasPrefix("https://"), "a download without TLS")
            try require(
                bundle.sha256.count == 64 && bundle.sha256.allSatisfy(\.isHexDigit), "the digest is no file name")
        }
    }
}
