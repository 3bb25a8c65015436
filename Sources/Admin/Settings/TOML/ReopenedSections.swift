/// Allows a `[section]` to appear more than once in a file, which TOML forbids.
///
/// The shipped file has every section header, and users paste snippets at its end. Each repeated header is therefore
/// nested under a unique top-level key before parsing and merged back afterwards. Line numbers are preserved.
struct ReopenedSections {
    /// The rewritten text to pass to the parser.
    let text: String
    private let locator: KeyLocator

    private static func placeholderKey(_ index: Int) -> String { "reopened section \(index)" }

    init(_ original: String, _ locator: KeyLocator) {
        var (bytes, start): ([UInt8], Int) = ([], 0)
        let source = Array(original.utf8)
        for (index, offset) in locator.reopenedHeaderOffsets.enumerated() {
            bytes += source[start..<offset] + "\"\(Self.placeholderKey(index))\".".utf8
            start = offset
        }
        (text, self.locator) = (String(decoding: bytes + source[start...], as: UTF8.self), locator)
    }

    /// Returns the parse result of ``text`` with the repeated sections merged. Throws if a key is set twice.
    func merged(_ parsed: [String: TOMLNode]) throws(TOMLDocument.SyntaxError) -> [String: TOMLNode] {
        var root = parsed
        for index in locator.reopenedHeaderOffsets.indices {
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
                    line: locator.lastLineByKey[(path + [key]).joined(separator: ".")],
                    reason: "\(TerminalText.escape(key)) is set twice", advice: "Delete one of the two lines.")
            }
        }
        return table
    }
}
