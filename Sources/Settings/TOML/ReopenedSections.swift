/// Lets a `[section]` be in a file more than once, which TOML forbids.
///
/// The shipped file has every section's header, and people paste snippets at its end. So each later header is moved below a
/// top-level key of its own before parsing, and merged back afterwards. Line numbers stay the same.
struct ReopenedSections {
    /// The text for the parser.
    let text: String
    private let locator: KeyLocator

    private static func placeholderKey(_ index: Int) -> String { "reopened section \(index)" }

    init(_ original: String, _ locator: KeyLocator) {
        var (bytes, start): ([UInt8], Int) = ([], 0)
        let source = Array(original.utf8)
        for (index, offset) in locator.reopenedHeaders.enumerated() {
            bytes += source[start..<offset] + "\"\(Self.placeholderKey(index))\".".utf8
            start = offset
        }
        (text, self.locator) = (String(decoding: bytes + source[start...], as: UTF8.self), locator)
    }

    /// What the parser made of ``text``, with each section in one piece.
    func merged(_ parsed: [String: TOMLNode]) throws(TOMLDocument.SyntaxError) -> [String: TOMLNode] {
        var root = parsed
        for index in locator.reopenedHeaders.indices {
            guard case .table(let later) = root.removeValue(forKey: Self.placeholderKey(index)) else { continue }
            root = try merge(later, into: root, at: [])
        }
        return root
    }

    private func merge(
        _ later: [String: TOMLNode], into first: [String: TOMLNode], at path: [String]
    ) throws(TOMLDocument.SyntaxError) -> [String: TOMLNode] {
        var table = first
        for (key, node) in later.sorted(by: { $0.key < $1.key }) {
            switch (table[key], node) {
            case (nil, _): table[key] = node
            case (.table(let old), .table(let new)): table[key] = .table(try merge(new, into: old, at: path + [key]))
            default:
                throw TOMLDocument.SyntaxError(
                    line: locator.lastLines[(path + [key]).joined(separator: ".")],
                    reason: "\(TerminalText.escape(key)) is set twice", advice: "Delete one of the two lines.")
            }
        }
        return table
    }
}
