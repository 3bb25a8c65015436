/// A parsed `netlify.toml`, as it applies to a production deploy. All values are untrusted.
public struct NetlifyFile: Sendable {
    /// The reason why a file can't be parsed. It quotes no values.
    public struct Unreadable: Error {
        let line: Int
        let reason: String
    }

    /// The file's name.
    public static let name = "netlify.toml"
    static let maxBytes = 512 << 10

    let document: TOMLDocument

    /// Parses the file's content.
    public init(_ content: [UInt8]) throws(Unreadable) {
        guard content.count <= Self.maxBytes else { throw Unreadable(line: 1, reason: "it has more than 512 KB") }
        let text = content.dropFirst(content.starts(with: [0xEF, 0xBB, 0xBF]) ? 3 : 0)
        do throws(TOMLDocument.SyntaxError) {
            document = try TOMLDocument(String(decoding: text, as: UTF8.self), locatesKeys: false)
        } catch {
            throw Unreadable(line: error.line ?? 1, reason: error.reason)
        }
    }

    /// The folder in which the build runs.
    public var base: String? { setting("base") }
    /// The build command.
    public var command: String? { setting("command") }
    /// The folder to publish, relative to ``base``.
    public var publish: String? { setting("publish") }

    /// The build's environment variables.
    public var environment: [String: String] {
        (build["environment"]?.fields ?? [:]).merging(production["environment"]?.fields ?? [:]) { $1 }
            .compactMapValues { $0.text ?? $0.displayText }
    }

    var build: [String: TOMLNode] { document.root["build"]?.fields ?? [:] }
    var production: [String: TOMLNode] { document.root["context"]?.fields?["production"]?.fields ?? [:] }

    private func setting(_ key: String) -> String? { (production[key] ?? build[key])?.text }
}
