import Testing

@testable import HTTPCore

@Suite("Bodies of requests")
struct BodyDecoderTests {
    /// What was found in a body: its content and how many bytes belong to it; nil if it was refused or has no end.
    struct Found: Equatable {
        var content = ""
        var length = 0
    }

    /// Reads a body that arrives in these pieces.
    static func read(_ body: BodyFraming, _ pieces: [ArraySlice<UInt8>]) -> Found? {
        var reader = BodyDecoder(body)
        var (content, length) = ([UInt8](), 0)
        for piece in pieces {
            var rest = Array(piece)
            reading: while true {
                switch reader.decode(rest.span) {
                case .incomplete:
                    length += rest.count
                    break reading
                case .content(let range):
                    content += rest[range]
                    length += range.upperBound
                    rest.removeFirst(range.upperBound)
                case .ended(let count):
                    return Found(content: String(decoding: content, as: UTF8.self), length: length + count)
                case .malformed: return nil
                }
            }
        }
        return nil
    }

    private static let valid: [(BodyFraming, String, String)] = [
        (.none, "", ""), (.length(5), "hello", "hello"), (.chunked, "0\r\n\r\n", ""),
        (.chunked, "5\r\nhello\r\n0\r\n\r\n", "hello"), (.chunked, "2\r\nhe\r\n003\r\nllo\r\n00\r\n\r\n", "hello"),
        (.chunked, "A;x=\"y\"\r\n0123456789\r\n0;z\r\n\r\n", "0123456789"), (.chunked, "1 \r\na\r\n0\r\n\r\n", "a"),
        (.chunked, "2\r\n\r\n\r\n0\r\nX: y\r\nZ:\r\n\r\n", "\r\n"),
    ]

    @Test("the content is the same, and ends at the same byte, however the body is cut", arguments: valid)
    func cuts(body: BodyFraming, text: String, content: String) {
        let bytes = Array(text.utf8)
        let next = Array("GET /".utf8)
        let expected = Found(content: content, length: bytes.count)
        for cut in 0...bytes.count {
            #expect(Self.read(body, [bytes[..<cut], bytes[cut...] + next]) == expected, "cut at \(cut)")
            if cut < bytes.count { #expect(Self.read(body, [bytes[..<cut]]) == nil, "only \(cut) bytes") }
        }
        #expect(Self.read(body, (bytes + next).map { [$0][...] }) == expected, "byte by byte")
    }

    @Test(
        "chunks that another server might read otherwise are refused",
        arguments: [
            "\r\n", "x\r\n", "-1\r\n", "+1\r\n", " 1\r\n", "0x1\r\n", "1\na", "1\r\na\n", "1\r\nab", "1\r\na\r\r\n",
            "1\rx",
            "00000000000000001\r\n", "1;a\nb", "1;\0\r\n", "0\r\nX: y\n", "0\r\n\rx", "0\r\nX\0\r\n",
            "1;" + String(repeating: "a", count: BodyDecoder.maxSkippedBytes + 1),
            "0\r\n" + String(repeating: "X: y\r\n", count: BodyDecoder.maxSkippedBytes / 4 + 1),
        ])
    func refused(text: String) {
        let bytes = Array(text.utf8)
        for cut in 0...min(bytes.count, 40) {
            var reader = BodyDecoder(.chunked)
            let steps = [bytes[..<cut], bytes[cut...]].map { Self.last(&reader, Array($0)) }
            #expect(steps.contains(.malformed), "\(text.prefix(20)) cut at \(cut)")
        }
    }

    /// What comes after all content in these bytes.
    private static func last(_ reader: inout BodyDecoder, _ bytes: [UInt8]) -> BodyDecoder.Step {
        var rest = bytes
        while true {
            let step = reader.decode(rest.span)
            guard case .content(let range) = step else { return step }
            rest.removeFirst(range.upperBound)
        }
    }
}
