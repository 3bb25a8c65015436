// The server doesn't use NIOHTTP1 because of the cost of its pipeline: the outbound handler chain, the response encoder
// and NIOAny casts. Its parser is not the bottleneck. In a prototype on x86-64, a single handler that reads ByteBuffers
// and writes precomputed response heads served about 1.6 times as many requests per second for small files. That
// handler needs a parser that works outside the pipeline.

internal import HTTPCore

/// The size limits for a request head.
struct RequestLimits: Sendable {
    /// The maximum length of the request line in bytes; exceeding it results in 414.
    var maxRequestLineLength = 8 << 10
    /// The maximum size of the head in bytes, including the request line and the final empty line; exceeding it results
    /// in 431.
    var maxHeadSize = 16 << 10
    /// The maximum number of headers; exceeding it results in 431.
    var maxHeaderCount = 100
}

/// A strict, incremental parser for HTTP/1 request heads (RFC 9112 §2–§6).
///
/// Each byte is scanned once, each line is parsed when it is complete, and invalid input is rejected as early as
/// possible. To prevent request smuggling, it requires CR LF line endings and rejects folded headers and conflicting
/// lengths. The outcome doesn't depend on how the input is split.
struct RequestParser {
    enum Outcome: Equatable {
        /// More bytes are needed.
        case incomplete
        /// A complete head. The parser is ready for the next one, which starts after `length` bytes and the body.
        case request(RequestHead)
        case rejected(RequestRejection)
    }

    private enum Line {
        case incomplete
        case line(Range<Int>)
        case rejected(RequestRejection)
    }

    private let limits: RequestLimits
    private var headerParser = RequestHeaderParser()
    private var hasRequestLine = false
    /// The offset of the current line. `scanOffset` is how far it has been searched for its end.
    private var lineStart = 0
    private var scanOffset = 0

    init(_ limits: RequestLimits) { self.limits = limits }

    /// Whether part of a head has been read. A leading empty line doesn't count.
    var hasPartialHead: Bool { hasRequestLine || scanOffset > lineStart }

    /// Continues parsing. `bytes` must start at the head's first byte: the previous call's input plus any new bytes.
    mutating func parse(_ bytes: Span<UInt8>) -> Outcome {
        while true {
            switch nextLine(bytes) {
            case .incomplete: return .incomplete
            case .rejected(let rejection): return .rejected(rejection)
            case .line(let line):
                guard let outcome = parseLine(line, of: bytes) else { continue }
                return outcome
            }
        }
    }

    /// Parses one line; nil if the head continues.
    private mutating func parseLine(_ line: Range<Int>, of bytes: Span<UInt8>) -> Outcome? {
        if !hasRequestLine {
            // RFC 9112 §2.2: ignore an empty line left over from the previous request.
            if line == 0..<0 { return nil }
            hasRequestLine = true
            if let rejection = headerParser.head.parseRequestLine(line, of: bytes) { return .rejected(rejection) }
            return nil
        }
        if !line.isEmpty {
            if let rejection = headerParser.parse(line, of: bytes, limit: limits.maxHeaderCount) {
                return .rejected(rejection)
            }
            return nil
        }
        switch headerParser.finish() {
        case .failure(let rejection): return .rejected(rejection)
        case .success(var head):
            head.length = lineStart
            self = RequestParser(limits)
            return .request(head)
        }
    }

    /// The next line without its CR LF.
    private mutating func nextLine(_ bytes: Span<UInt8>) -> Line {
        let limit =
            hasRequestLine ? limits.maxHeadSize : min(limits.maxHeadSize, lineStart + limits.maxRequestLineLength)
        let end = min(bytes.count, limit)
        let index = bytes.firstControlIndex(in: min(scanOffset, end)..<end) ?? max(scanOffset, end)
        scanOffset = max(scanOffset, index)
        // A CR whose LF hasn't arrived yet is scanned again on the next call.
        if index == end || (bytes[index] == UInt8(ascii: "\r") && index + 1 == end) {
            guard end == limit else { return .incomplete }
            return .rejected(hasRequestLine ? .headTooLong : .requestLineTooLong)
        }
        guard bytes[index] == UInt8(ascii: "\r") else {
            return .rejected(.badRequest(bytes[index] == UInt8(ascii: "\n") ? .lineEnding : .controlCharacter))
        }
        guard bytes[index + 1] == UInt8(ascii: "\n") else { return .rejected(.badRequest(.lineEnding)) }
        let line = lineStart..<index
        lineStart = index + 2
        scanOffset = lineStart
        return .line(line)
    }
}
