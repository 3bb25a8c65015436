import NIOCore

@testable import HTTPCore
@testable import WebServer

extension FuzzTarget {
    /// The HTTP/2 frames after the connection preface. The first byte sets the fragment size, which must not affect the
    /// result.
    static let frames = FuzzTarget("frames", maxLength: 800) {
        let request: [(name: String, value: String)] = [
            (":method", "GET"), (":scheme", "https"), (":path", "/a%2eb?q"), (":authority", "a"), ("cookie", "b=c"),
            ("cookie", "d=e"), ("range", "bytes=1-2"),
        ]
        let head = Array(HPACKResponseEncoder.encode(request).readableBytesView)
        let settings = frame(4, 0, 0, [0, 4, 0, 0, 0, 50, 0, 1, 0, 0, 0, 0])
        return [
            frame(1, 5, 1, head) + frame(8, 0, 1, [0, 0, 1, 0]) + frame(1, 5, 3, head),
            frame(1, 0, 1, Array(head[..<9])) + frame(9, 4, 1, Array(head[9...])) + frame(0, 9, 1, [1, 65, 66, 0]),
            frame(1, 0x2C, 5, [2, 0, 0, 0, 3, 9] + head + [0, 0]) + frame(0, 0, 5, [65]) + frame(1, 5, 5, []),
            frame(6, 0, 0, Array(repeating: 7, count: 8)) + frame(2, 0, 7, [0, 0, 0, 3, 9])
                + frame(3, 0, 1, [0, 0, 0, 8]),
            frame(8, 0, 0, [0x7F, 0xFF, 0, 0]) + frame(7, 0, 0, Array(repeating: 0, count: 8)) + frame(99, 1, 1, [1]),
        ].enumerated().map { [UInt8($0.offset * 40)] + settings + $0.element }
    } check: { bytes throws(Violation) in
        let rest = Array(bytes.dropFirst())
        let whole = try runSession(rest, fragmentSize: max(1, rest.count))
        let fragmented = try runSession(rest, fragmentSize: 1 + Int(bytes.first ?? 0))
        try require(whole.events == fragmented.events, "whole: \(whole.events), in pieces: \(fragmented.events)")
        try require(whole.output == fragmented.output, "whole: \(whole.output), in pieces: \(fragmented.output)")
        var output = whole.output
        while output.readableBytes > 0 {
            let head = try require(HTTP2FrameHeader(output), "the beginning of a frame is left")
            try require(head.length <= HTTP2FrameHeader.maxPayloadLength, "a frame of \(head.length) bytes")
            try require(output.readSlice(length: HTTP2FrameHeader.size + head.length) != nil, "a frame that breaks off")
        }
    }

    private static func frame(_ type: UInt8, _ flags: UInt8, _ stream: UInt8, _ payload: [UInt8]) -> [UInt8] {
        [0, 0, UInt8(payload.count), type, flags, 0, 0, 0, stream] + payload
    }

    /// Feeds `bytes` to an HTTP/2 session, `fragmentSize` at a time, and responds to each request.
    private static func runSession(_ bytes: [UInt8], fragmentSize: Int) throws(Violation) -> (
        events: [String], output: ByteBuffer
    ) {
        var session = HTTP2Session(HTTP2Session.Limits(maxHeaderListSize: 300, maxConcurrentStreams: 3))
        var input = ByteBuffer(string: "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n")
        var (events, start): ([String], Int) = ([], 0)
        while start < bytes.count {
            input.writeBytes(bytes[start..<min(bytes.count, start + fragmentSize)])
            start += fragmentSize
            while let event = session.nextEvent(&input) {
                events.append("\(event)")
                try require(session.streams.count <= 3, "\(session.streams.count) requests at once")
                guard case .request(let stream, let headers, _) = event else { continue }
                guard let text = HTTP2RequestTranslator.translate(headers) else {
                    session.reset(stream, .protocolError)
                    continue
                }
                try checkIsOneRequest(text)
                session.sendHeaders(
                    (HPACKResponseEncoder.encode([(":status", "200")]), ByteBuffer()), on: stream, endStream: false)
                let length = min(40, session.sendCapacity(on: stream))
                session.sendData(ByteBuffer(repeating: 65, count: length), on: stream, isLast: length == 40)
            }
        }
        return (events, session.output)
    }

    /// Checks that the HTTP/1.1 translation is exactly one request. Anything more would be request smuggling.
    private static func checkIsOneRequest(_ text: ByteBuffer) throws(Violation) {
        var parser = RequestParser(RequestLimits())
        switch parser.parse(text.readableBytesUInt8Span) {
        case .incomplete: throw Violation(description: "a request without an end: \(text)")
        case .rejected: break
        case .request(let head):
            try require(head.length == text.readableBytes, "a request of \(head.length) bytes in \(text)")
        }
    }
}
