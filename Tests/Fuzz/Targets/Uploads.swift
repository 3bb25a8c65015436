@testable import Archives
@testable import HTTPCore

extension FuzzTarget {
    /// An HTTP/1.1 body. The first byte selects chunked or fixed-length framing, and the fragment size, which must not
    /// affect the result.
    static let body = FuzzTarget("body", maxLength: 600) {
        let bodies = [
            "5\r\nhello\r\n0\r\n\r\n", "a;x=\"y\"\r\n0123456789\r\n0\r\nX: y\r\n\r\nGET /", "2\r\n\r\n\r\n00\r\n\r\n",
            "hello",
        ]
        return bodies.enumerated().map { [UInt8($0.offset * 60)] + Array($0.element.utf8) }
    } check: { bytes throws(Violation) in
        let mode = Int(bytes.first ?? 0)
        let body = Array(bytes.dropFirst())
        let framing: BodyFraming = mode >= 180 ? .length(UInt64(mode - 180)) : .chunked
        let whole = decodeBody(body, framing, fragmentSize: max(1, body.count))
        let fragmented = decodeBody(body, framing, fragmentSize: 1 + mode % 7)
        try require(whole == fragmented, "whole: \(whole), in pieces: \(fragmented)")
        try require(whole.content.count <= body.count, "more content than bytes")
        if case .length(let length) = framing {
            try require(whole.content.elementsEqual(body.prefix(Int(length))), "other content than what came")
        }
    }

    private struct DecodedBody: Equatable {
        var content: [UInt8] = []
        /// The number of input bytes that the body took up; nil if it hasn't ended.
        var length: Int?
        var isMalformed = false
    }

    /// Decodes a body that arrives `fragmentSize` bytes at a time.
    private static func decodeBody(_ bytes: [UInt8], _ framing: BodyFraming, fragmentSize: Int) -> DecodedBody {
        var (decoder, result, offset) = (BodyDecoder(framing), DecodedBody(), 0)
        while true {
            let end = min(bytes.count, offset + fragmentSize)
            switch decoder.decode(Array(bytes[offset..<end]).span) {
            case .incomplete where end == bytes.count: return result
            case .incomplete: offset = end
            case .content(let range):
                result.content += bytes[offset + range.lowerBound..<offset + range.upperBound]
                offset += range.upperBound
            case .ended(let count):
                result.length = offset + count
                return result
            case .malformed:
                result.isMalformed = true
                return result
            }
        }
    }

    /// A line of the `sha256sum` file list that an uploading client sends. An accepted path must be valid and come from
    /// that line.
    static let listLine = FuzzTarget("list-line", maxLength: 400) {
        let hash = String(repeating: "0a", count: 32)
        return ["\(hash)  ./index.html", "\(hash) *a b", "\\\(hash)  a\\\\b\\nc\\rd"].map { Array($0.utf8) }
    } check: { bytes throws(Violation) in
        guard let line = FileListLine(bytes[...]) else { return }
        try require(!line.path.isEmpty && !line.path.contains(0), "a path that no file has")
        try require(line.path.count <= line.rawPath.count, "a path that is longer than the line")
        try require(bytes.suffix(line.rawPath.count) == line.rawPath[...], "another path than the line's")
    }
}
