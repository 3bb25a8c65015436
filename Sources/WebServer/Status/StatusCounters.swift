/// The way by which a response goes out.
enum HTTPWay: Int, CaseIterable, Sendable {
    /// HTTP/1.1 and HTTP/1.0.
    case http
    /// The same, encrypted.
    case https
    /// HTTP/2, which is always encrypted here.
    case http2

    fileprivate var labels: String {
        switch self {
        case .http: "scheme=\"http\",version=\"1\""
        case .https: "scheme=\"https\",version=\"1\""
        case .http2: "scheme=\"https\",version=\"2\""
        }
    }
}

/// Responses to visitors by status code and way.
final class StatusCounters: Sendable {
    private static let first = 100
    private static let codes = 500
    /// A place for each code, three times.
    private let counts = InlineArray<1500, Tally> { _ in Tally() }

    /// On the one event loop whose counters these are.
    func count(_ status: UInt16, over way: HTTPWay) {
        let place = Int(status) - Self.first
        guard (0..<Self.codes).contains(place) else { return }
        counts[way.rawValue * Self.codes + place].add()
    }

    /// What all event loops have counted, for Prometheus. A code that was never sent has no line.
    static func prometheusText(_ loops: [StatusCounters]) -> String {
        let name = "bramble_http_responses_total"
        var text = "# HELP \(name) Responses to visitors, by status code. The node's own checks aren't counted.\n"
        text += "# TYPE \(name) counter\n"
        for way in HTTPWay.allCases {
            for place in 0..<codes {
                let count = loops.reduce(0) { $0 + $1.counts[way.rawValue * codes + place].read() }
                // With 200 always there, a rate has something to begin with.
                guard count > 0 || place + first == 200 else { continue }
                text += "\(name){code=\"\(place + first)\",\(way.labels)} \(count)\n"
            }
        }
        return text
    }
}
