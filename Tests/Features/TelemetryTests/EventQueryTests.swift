import ControlAPI
import Testing

@testable import Telemetry

@Suite("Selecting and merging events")
struct EventQueryTests {
    private func listed(
        _ id: UInt64, age: Int64, _ kind: ClusterEvent.Kind = .takeover, time: Int64? = nil, isApproximate: Bool = false
    ) -> ClusterEvent {
        ClusterEvent(
            id: LoggedEvent.format(id: id), kind: kind, level: .info, node: nil, text: "\(id)", ageMilliseconds: age,
            time: time, isApproximate: isApproximate)
    }

    @Test("kinds, age and limit select events")
    func selection() {
        let events = [listed(1, age: 0, .signIn), listed(2, age: 1000), listed(3, age: 2000), listed(4, age: 9000)]
        func select(_ request: TelemetryRequest) -> [String] { EventQuery(request).select(from: events).map(\.text) }
        #expect(select(TelemetryRequest(.events, limit: 2, kinds: [.takeover])) == ["2", "3"])
        #expect(select(TelemetryRequest(.events, maxAgeSeconds: 2)) == ["1", "2", "3"])
        #expect(select(TelemetryRequest(.events, kinds: [])).isEmpty)
    }

    @Test("a peer sends only what this node lacks or can't date, and its exact age wins")
    func merge() {
        let query = EventQuery(TelemetryRequest(.events))
        let local = [listed(1, age: 10), listed(3, age: 20, time: 7, isApproximate: true)]
        let peer = [listed(1, age: 12), listed(2, age: 50), listed(3, age: 90)]
        let reply = EventQuery(query.peerRequest(having: local)).select(from: peer)
        #expect(reply.map(\.text) == ["2", "3"])
        let merged = query.merge(local, with: [reply, peer])
        #expect(merged == [listed(1, age: 10), listed(2, age: 50), listed(3, age: 90, time: 7)])
    }

    @Test("the request to a peer fits into a line, however many events this node has")
    func requestLength() throws {
        let query = EventQuery(TelemetryRequest(.events, limit: 1000, maxAgeSeconds: .max))
        let request = query.peerRequest(having: (0..<1000).map { listed($0, age: 0) })
        #expect(try request.validated() == request)
    }

    @Test("a peer's text is escaped")
    func hostile() {
        var event = listed(1, age: -5)
        event.text = "\u{1B}"
        let merged = EventQuery(TelemetryRequest(.events)).merge([], with: [[event]])
        #expect(merged.map(\.text) == ["\\u{1b}"] && merged.map(\.ageMilliseconds) == [0])
    }
}
