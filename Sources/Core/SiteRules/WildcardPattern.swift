/// A path pattern in which `*` matches anything and `:name` matches within one segment.
struct WildcardPattern<Element: Hashable & Sendable>: Hashable, Sendable {
    enum Part: Hashable, Sendable {
        case literal([Element])
        case placeholder(String)
        case wildcard
    }

    let parts: [Part]

    var wildcardCount: Int { parts.count { $0 == .wildcard } }
    var endsInWildcard: Bool { parts.last == .wildcard }
    var hasPlaceholderAfterWildcard: Bool {
        guard let star = parts.firstIndex(of: .wildcard) else { return false }
        return parts[star...].contains { if case .placeholder = $0 { true } else { false } }
    }
    /// The names of all placeholders, plus `splat` if there is a wildcard.
    var captureNames: Set<String> {
        Set(
            parts.compactMap { if case .placeholder(let name) = $0 { name } else { nil } }
                + (wildcardCount > 0 ? ["splat"] : []))
    }
    /// The total length of the literal parts. A higher value means a more specific pattern.
    var specificity: Int { parts.reduce(0) { if case .literal(let text) = $1 { $0 + text.count } else { $0 } } }

    /// Returns the captured values if `path` matches. A placeholder never matches across `separator`.
    func match(_ path: [Element], separator: Element) -> [String: ArraySlice<Element>]? {
        var captures: [String: ArraySlice<Element>] = [:]
        let runs = parts.split(separator: .wildcard, omittingEmptySubsequences: false)
        guard let first = runs.first, var end = match(first, in: path, from: 0, separator, &captures) else {
            return nil
        }
        if runs.count == 1 { return end == path.count ? captures : nil }
        for (index, run) in runs.enumerated().dropFirst() {
            let isLast = index == runs.count - 1
            // The earliest match is good enough for a middle run; the last run must match up to the end.
            var (start, found) = (isLast && run.isEmpty ? path.count : end, Int?.none)
            while start <= path.count {
                found = match(run, in: path, from: start, separator, &captures)
                if let found, !isLast || found == path.count { break }
                found = nil
                start += 1
            }
            guard let found else { return nil }
            if index == 1 { captures["splat"] = path[end..<start] }
            end = found
        }
        return captures
    }

    /// Matches a run of parts without wildcards at `start`, and returns the end position; nil if it does not match.
    private func match(
        _ run: ArraySlice<Part>, in path: [Element], from start: Int, _ separator: Element,
        _ captures: inout [String: ArraySlice<Element>]
    ) -> Int? {
        var position = start
        for (index, part) in zip(run.indices, run) {
            switch part {
            case .literal(let text):
                guard path[position...].starts(with: text) else { return nil }
                position += text.count
            case .placeholder(let name):
                var end = position
                while end < path.count, path[end] != separator {
                    if end > position, index + 1 < run.endIndex, case .literal(let next) = run[index + 1],
                        path[end...].starts(with: next)
                    {
                        break
                    }
                    end += 1
                }
                guard end > position else { return nil }
                captures[name] = path[position..<end]
                position = end
            case .wildcard: return nil
            }
        }
        return position
    }
}

/// A pattern for hosts, or for paths in the canonical form of ``RulePath``.
typealias PathPattern = WildcardPattern<UInt8>

extension WildcardPattern<UInt8> {
    /// The values that a match captured, by placeholder name. The first `*` is named `splat`.
    typealias Captures = [String: String]

    init(_ text: String) {
        parts = Template.tokenize(text).flatMap { piece -> [Part] in
            guard case .literal(let text) = piece else { return [.placeholder(piece.text)] }
            let pieces = Array(text.utf8).split(separator: UInt8(ascii: "*"), omittingEmptySubsequences: false)
            return pieces.enumerated().flatMap { index, piece -> [Part] in
                (index > 0 ? [.wildcard] : []) + (piece.isEmpty ? [] : [.literal(Array(piece))])
            }
        }
    }

    /// The pattern's text if it has no placeholders or wildcards.
    var literalText: String? {
        switch parts.count {
        case 0: ""
        case 1: if case .literal(let text) = parts[0] { String(decoding: text, as: UTF8.self) } else { nil }
        default: nil
        }
    }

    /// An example of a matching path.
    var examplePath: String {
        parts.map { if case .literal(let text) = $0 { String(decoding: text, as: UTF8.self) } else { "x" } }.joined()
    }

    func match(_ path: [UInt8], separator: UInt8 = RulePath.slash) -> Captures? {
        let found: [String: ArraySlice<UInt8>]? = match(path, separator: separator)
        return found?.mapValues { String(decoding: $0, as: UTF8.self) }
    }

    /// The equivalent pattern for percent-decoded paths, which compares by `Character`.
    var decoded: WildcardPattern<Character> {
        WildcardPattern<Character>(
            parts: parts.map { part in
                switch part {
                case .literal(let text):
                    let text = String(decoding: text, as: UTF8.self)
                    return .literal(Array(RulePath.decoded(text) ?? text))
                case .placeholder(let name): return .placeholder(name)
                case .wildcard: return .wildcard
                }
            })
    }
}

extension WildcardPattern<Character> {
    /// Whether a decoded path or one of its ancestors matches, so that protecting a folder also protects its contents.
    func covers(_ path: [Character]) -> Bool {
        if match(path, separator: "/") != nil || match(path + ["/"], separator: "/") != nil { return true }
        guard !endsInWildcard else { return false }
        var folder = parts
        if case .literal(let text) = folder.last, text.last == "/" {
            folder[folder.count - 1] = .literal(Array(text.dropLast()))
        }
        return WildcardPattern(parts: folder + [.literal(["/"]), .wildcard]).match(path + ["/"], separator: "/") != nil
    }
}
