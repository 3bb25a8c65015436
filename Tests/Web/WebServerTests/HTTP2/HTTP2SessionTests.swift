import NIOCore
import Testing

@testable import WebServer

@Suite("HTTP/2: one connection")
struct HTTP2SessionTests {
    private var session = HTTP2Session(HTTP2Session.Limits())
    private var input = ByteBuffer(string: "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n")

    init() {
        input.writeFrameHeader(.settings, 0, 0, 0)
        #expect(session.nextEvent(&input) == nil)
        session.output.clear()
    }

    /// Begins a request whose body follows.
    private mutating func post(_ stream: HTTP2StreamID) {
        let head = HPACKResponseEncoder.encode([
            (":method", "POST"), (":scheme", "https"), (":path", "/"), (":authority", "a"),
        ])
        input.writeFrameHeader(.headers, HTTP2FrameHeader.Flag.endHeaders, stream, head.readableBytes)
        input.writeImmutableBuffer(head)
    }

    /// The kinds of the frames that wait to be sent.
    private mutating func said() -> [HTTP2FrameHeader.FrameType?] {
        var kinds: [HTTP2FrameHeader.FrameType?] = []
        while let head = HTTP2FrameHeader(session.output) {
            session.output.moveReaderIndex(forwardBy: HTTP2FrameHeader.size + head.length)
            kinds.append(head.kind)
        }
        return kinds
    }

    @Test("a client that makes work for nothing is told to go, unless it does so slowly")
    mutating func nuisances() {
        for _ in 0..<4 {
            for _ in 0..<400 {
                input.writeFrameHeader(.ping, 0, 0, 8)
                input.writeRepeatingByte(1, count: 8)
            }
            #expect(session.nextEvent(&input) == nil && !session.hasFailed)
            session.resetFloodCounter()
        }
        #expect(said().count == 1600)
        for _ in 0..<2000 {
            input.writeFrameHeader(.ping, 0, 0, 8)
            input.writeRepeatingByte(1, count: 8)
        }
        #expect(session.nextEvent(&input) == nil)
        #expect(session.hasFailed)
        #expect(said().last == .goAway)
    }

    @Test("a client that sends what nobody wants gets its answer in peace, and is told to stop later")
    mutating func unwantedBodies() {
        post(1)
        guard case .request? = session.nextEvent(&input) else {
            Issue.record("no request")
            return
        }
        session.sendHeaders((HPACKResponseEncoder.encode([(":status", "405")]), ByteBuffer()), on: 1, endStream: true)
        #expect(said() == [.headers, .windowUpdate])
        for _ in 0..<60 {
            input.writeFrameHeader(.data, 0, 1, 1024)
            input.writeRepeatingByte(0, count: 1024)
        }
        while session.nextEvent(&input) != nil {}
        session.resetLingeringStreams()
        #expect(said().isEmpty && !session.hasFailed)
        session.resetLingeringStreams()
        #expect(said() == [.rstStream] && session.streams.isEmpty)
    }

    @Test("a download is ended that its client has paused, not one that waits for its turn")
    func pausedDownloads() {
        var body = HTTP2ResponseBody(
            Response(ResponseHead(.ok), .memory(ByteBuffer(repeating: 0, count: 100_000))), on: 1)
        let (start, limit) = (NIODeadline.now(), TimeAmount.seconds(30))
        let isStalled = { (second: Int64, isPaused: Bool) in
            body.checkForStall(at: start + .seconds(second), timeout: limit, isBlocked: isPaused)
        }
        let waiting = stride(from: 0, through: 120, by: 10).map { isStalled($0, false) }
        #expect(!waiting.contains(true))
        let paused = [121, 140, 160].map { isStalled($0, true) }
        #expect(paused == [false, false, true])
        #expect(body.stalledSince == start + .seconds(121))
    }

    @Test("a head that is longer than a frame goes out in pieces")
    mutating func longHead() {
        post(1)
        _ = session.nextEvent(&input)
        let long = HPACKResponseEncoder.encode([(":status", "200"), ("a", String(repeating: "€", count: 20000))])
        session.sendHeaders((long, ByteBuffer()), on: 1, endStream: true)
        let kinds = said().filter { $0 != .windowUpdate }
        #expect(kinds.first == .headers && kinds.count > 2 && kinds.dropFirst().allSatisfy { $0 == .continuation })
    }
}
