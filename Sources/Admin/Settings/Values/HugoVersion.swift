/// A release of Hugo, with the names of its files at GitHub.
public struct HugoVersion: Hashable, Sendable, CustomStringConvertible {
    /// The value of `hugo_version` for the Hugo that is installed on the node.
    public static let installed = "installed"
    /// The URL of Hugo's releases.
    public static let releases = "https://github.com/gohugoio/hugo/releases"
    /// The version for a new source if the server doesn't say which is the latest.
    public static let recent = HugoVersion(numbers: [0, 168, 0])

    private let numbers: [UInt16]

    private init(numbers: [UInt16]) { self.numbers = numbers }

    /// Parses `0.150.1`, `v0.150`, `extended_0.150.1` or the output of `hugo version`.
    public init?(_ text: some StringProtocol) {
        var rest = Substring(text)
        for prefix in ["hugo ", "extended_", "extended-", "withdeploy_", "withdeploy-", "v"] { rest.trimPrefix(prefix) }
        let parts = rest.prefix { !"+- ".contains($0) }.split(separator: ".", omittingEmptySubsequences: false)
        let numbers = parts.compactMap { UInt16($0) }
        guard (2...3).contains(parts.count), numbers.count == parts.count else { return nil }
        self.numbers = Array((numbers + [0]).prefix(3))
    }

    /// The version as its release spells it. Before 0.54.0, a last zero was left out.
    public var description: String {
        let isShort = numbers[2] == 0 && numbers.lexicographicallyPrecedes([0, 54])
        return numbers.prefix(isShort ? 2 : 3).map { "\($0)" }.joined(separator: ".")
    }

    /// The name of the file with the SHA-256 sums of all archives.
    public var checksumsName: String { "hugo_\(self)_checksums.txt" }

    /// Finds the archive for `arm64` or `amd64` in the checksums file; the extended edition if there is one.
    ///
    /// The names have changed with 0.103.0, and arm64 has had the extended edition since 0.102.0.
    public func archive(for processor: String, in checksums: String) -> (name: String, sha256: String)? {
        let rows = checksums.split(whereSeparator: \.isNewline).map { $0.split(separator: " ") }
        for edition in ["hugo_extended", "hugo"] {
            for platform in ["linux-\(processor)", processor == "arm64" ? "Linux-ARM64" : "Linux-64bit"] {
                let name = "\(edition)_\(self)_\(platform).tar.gz"
                if let row = rows.first(where: { $0.count == 2 && $0[1] == name }) { return (name, String(row[0])) }
            }
        }
        return nil
    }
}
