import HomeRecords
import Homes
import Testing
import Wire

@Suite("Channels of a link")
struct LinkMultiplexerTests {
    private let large = [UInt8](repeating: 7, count: LinkChannel.maxMessageSize)

    /// Moves all frames that can be sent, cut into two pieces each, and returns the IDs of the completed messages.
    @discardableResult
    private func transfer(_ sender: inout LinkMultiplexer, _ receiver: inout LinkMultiplexer) throws -> [UInt64] {
        var completed: [UInt64] = []
        while let frame = sender.nextFrame() {
            try receiver.receive(frame.bytes.prefix(3))
            try receiver.receive(frame.bytes.dropFirst(3))
            if let id = frame.completed { completed.append(id) }
        }
        return completed
    }

    @Test("a small message overtakes a large one on another channel")
    func fairness() throws {
        var (sender, receiver) = (LinkMultiplexer(), LinkMultiplexer())
        sender.enqueue(large, on: .objects, id: 1)
        sender.enqueue([], on: .objects, id: 2)
        sender.enqueue([1], on: .homes, id: 3)
        #expect(try transfer(&sender, &receiver) == [3, 1, 2])
        #expect([receiver.takeMessage(on: .objects), receiver.takeMessage(on: .objects)] == [large, []])
        #expect([receiver.takeMessage(on: .homes), receiver.takeMessage(on: .homes)] == [[1], nil])
    }

    @Test("a channel that nobody reads stops its sender, and no other channel")
    func backpressure() throws {
        var (sender, receiver) = (LinkMultiplexer(), LinkMultiplexer())
        for id: UInt64 in 1...3 { sender.enqueue(large, on: .objects, id: id) }
        #expect(try transfer(&sender, &receiver) == [1])
        sender.enqueue([1], on: .state, id: 4)
        sender.cancel(2, on: .objects)
        #expect(try transfer(&sender, &receiver) == [4])
        _ = receiver.takeMessage(on: .objects)
        try transfer(&receiver, &sender)
        #expect(try transfer(&sender, &receiver) == [3])
    }

    @Test("a peer that ignores its credit, or grants too much, is an error")
    func violations() {
        var receiver = LinkMultiplexer()
        #expect(throws: DecodeError.badValue) { for _ in 0..<40_000 { try receiver.receive([3, 1, 0, 0]) } }
        receiver = LinkMultiplexer()
        #expect(throws: DecodeError.badValue) { try receiver.receive([3, 2, 0, 4, 0, 0, 0, 1]) }
    }

    @Test("unknown frames are skipped, and unknown channels get their credit back")
    func laterVersions() throws {
        var receiver = LinkMultiplexer()
        try receiver.receive([0, 99, 0, 2, 1, 2])
        for _ in 0..<100 {
            try receiver.receive([200, 1, 0xFF, 0xFF] + large.prefix(0xFFFF))
            while receiver.nextFrame() != nil {}
        }
        try receiver.receive([0, 1, 0, 1, 42])
        #expect(receiver.takeMessage(on: .homes) == [42])
    }

    @Test("when both homes dial at once they keep the same link, and later a new link always wins")
    func collisions() {
        let (low, high, later) = (HomeID(1), HomeID(2), Instant.zero.advanced(by: .seconds(10)))
        #expect(LinkPolicy.replaces(dialedBy: low, current: high, since: .zero, at: .zero))
        #expect(!LinkPolicy.replaces(dialedBy: high, current: low, since: .zero, at: .zero))
        #expect(LinkPolicy.replaces(dialedBy: high, current: high, since: .zero, at: .zero))
        #expect(LinkPolicy.replaces(dialedBy: high, current: low, since: .zero, at: later))
    }

    @Test("a round tries both families, and later rounds reach all addresses of a name")
    func addressOrder() {
        let addresses: [IPAddress] = [.v6(1, 1), .v6(1, 2), .v6(1, 3), .v6(1, 4), .v4(1)]
        #expect(LinkPolicy.order(addresses, round: 0) == [.v6(1, 1), .v4(1), .v6(1, 2), .v6(1, 3)])
        #expect(LinkPolicy.order(addresses, round: 4) == [.v6(1, 4), .v6(1, 1), .v4(1), .v6(1, 2)])
        #expect(LinkPolicy.order([], round: 3).isEmpty)
    }
}
