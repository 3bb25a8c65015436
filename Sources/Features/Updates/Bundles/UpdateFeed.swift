internal import FoundationEssentials
internal import Outside

/// The file `update.json`, which names the latest version and its bundles.
///
/// It isn't signed, so it only says what to download. A bundle's own signature and version decide what is installed.
struct UpdateFeed: Codable, Hashable, Sendable {
    /// The bundle for one kind of hardware.
    struct Bundle: Codable, Hashable, Sendable {
        /// The hardware, as RAUC names it.
        var compatible: String
        /// Where the bundle is. After parsing, the URL is absolute.
        var url: String
        /// Its SHA-256, as 64 lowercase hexadecimal digits.
        var sha256: String
        /// Its size in bytes.
        var size: UInt64
    }

    /// The max size of the file, in bytes.
    static let maxSize = 64 << 10
    /// The max number of bundles.
    static let maxBundles = 16
    /// The max size of a version or a `compatible`, in bytes.
    static let maxNameSize = 64

    /// The version of the system in the bundles.
    let version: String
    /// The bundles.
    let bundles: [Bundle]

    /// Parses the file from `url`. Unknown keys are ignored.
    ///
    /// Relative URLs are resolved against `url` and not against the target of its redirects, because GitHub redirects
    /// each file of a release to a signed URL of its own.
    init(_ bytes: [UInt8], url: String) throws(OutsideHTTPError) {
        guard bytes.count <= Self.maxSize else { throw Self.tooLarge }
        guard let feed = try? JSONDecoder().decode(Self.self, from: Data(bytes)) else {
            throw OutsideHTTPError("the answer isn't an update.json with a version and a list of bundles")
        }
        guard Self.isName(feed.version) else { throw Self.invalid("version") }
        guard feed.bundles.count <= Self.maxBundles else {
            throw OutsideHTTPError("the file lists more than \(Self.maxBundles) bundles")
        }
        version = feed.version
        bundles = try feed.bundles.map { bundle throws(OutsideHTTPError) in
            let digest = bundle.sha256.lowercased()
            guard Self.isName(bundle.compatible) else { throw Self.invalid("compatible") }
            guard digest.utf8.count == 64, digest.utf8.allSatisfy("0123456789abcdef".utf8.contains) else {
                throw Self.invalid("sha256")
            }
            guard bundle.size > 0 else { throw Self.invalid("size") }
            guard let absolute = URLEncoding.resolve(bundle.url, against: url) else {
                throw OutsideHTTPError("a \"url\" in the file is invalid or isn't https")
            }
            return Bundle(compatible: bundle.compatible, url: absolute, sha256: digest, size: bundle.size)
        }
    }

    /// Downloads and parses the file at `url`. `client` needs an idle timeout.
    static func read(_ url: String, client: OutsideHTTPClient) async throws(OutsideHTTPError) -> UpdateFeed {
        var download = HTTPDownload(url, client: client, timeout: .seconds(120))
        var bytes: [UInt8] = []
        while let chunk = try await download.next() {
            if chunk.offset == 0 { bytes = [] }
            bytes += chunk.bytes
            guard bytes.count <= maxSize else { throw tooLarge }
        }
        return try UpdateFeed(bytes, url: url)
    }

    private static let tooLarge = OutsideHTTPError(
        "the file has more than \(maxSize >> 10) KB, so it can't be an update.json")

    private static func invalid(_ key: String) -> OutsideHTTPError {
        OutsideHTTPError("a \"\(key)\" in the file is invalid")
    }

    private static func isName(_ text: String) -> Bool {
        (1...maxNameSize).contains(text.utf8.count) && text.utf8.allSatisfy { (0x20...0x7E).contains($0) }
    }
}
