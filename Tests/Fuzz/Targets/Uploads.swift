@testable import Archives
@testable import HTTPCore

extension FuzzTarget {
    /// The first byte says how the bytes arrive, and whether the body has a length; what is found must not depend on the first.
    static let body = FuzzTarget("body", longest: 600) {
        let bodies = [
            "5\r\nhello\r\n0\r\n\r\n", "a;x=\"y\"\r\n0123456789\r\n0\r\nX: y\r\n\r\nGET /", "2\r\n\r\n\r\n00\r\n\r\n",
            "hello",
        ]
        return bodies.enumerated().map { [UInt8($0.offset * 60)] + Array($0.element.utf8) }
    } check: { bytes throws(Finding) in
        let way = Int(bytes.first ?? 0)
        let body = Array(bytes.dropFirst())
        let kind: BodyFraming = way >= 180 ? .length(UInt64(way - 180)) : .chunked
        let whole = read(body, kind, step: max(1, body.count))
        let pieces = read(body, kind, step: 1 + way % 7)
        try demand(whole == pieces, "whole: \(whole), in pieces: \(pieces)")
        try demand(whole.content.count <= body.count, "more content than bytes")
        if case .length(let length) = kind {
            try demand(whole.content.elementsEqual(body.prefix(Int(length))), "other content than what came")
        }
    }

    private struct Found: Equatable {
        var content: [UInt8] = []
        /// How long the body is; nil while it has no end.
        var length: Int?
        var isRefused = false
    }

    private static func read(_ bytes: [UInt8], _ kind: BodyFraming, step: Int) -> Found {
        var (reader, found, place) = (BodyDecoder(kind), Found(), 0)
        while true {
            let end = min(bytes.count, place + step)
            switch reader.decode(Array(bytes[place..<end]).span) {
            case .incomplete where end == bytes.count: return found
            case .incomplete: place = end
            case .content(let range):
                found.content += bytes[place + range.lowerBound..<place + range.upperBound]
                place += range.upperBound
            case .ended(let count):
                found.length = place + count
                return found
            case .malformed:
                found.isRefused = true
                return found
            }
        }
    }

    /// A line of a list that a client sends: what is taken is a path that a line can hold.
    static let listLine = FuzzTarget("list-line", longest: 400) {
        let hash = String(repeating: "0a", count: 32)
        return ["\(hash)  ./index.html", "\(hash) *a b", "\\\(hash)  a\\\\b\\nc\\rd"].map { Array($0.utf8) }
    } check: { bytes throws(Finding) in
        guard let line = FileListLine(bytes[...]) else { return }
        try demand(!line.path.isEmpty && !line.path.contains(0), "a path that no file has")
        try demand(line.path.count <= line.rawPath.count, "a path that is longer than the line")
        try demand(bytes.suffix(line.rawPath.count) == line.rawPath[...], "another path than the line's")
    }
}
