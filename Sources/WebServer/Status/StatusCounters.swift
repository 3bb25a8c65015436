/// The way by which a response goes out.
enum HTTPProtocolLabel: Int, CaseIterable, Sendable {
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
    private static let firstCode = 100
    private static let codeCount = 500
    /// A place for each code, three times.
    private let counts = InlineArray<1500, SingleWriterCounter> { _ in SingleWriterCounter() }

    /// On the one event loop whose counters these are.
    func count(_ status: UInt16, over httpProtocol: HTTPProtocolLabel) {
        let index = Int(status) - Self.firstCode
        guard (0..<Self.codeCount).contains(index) else { return }
        counts[httpProtocol.rawValue * Self.codeCount + index].add()
    }

    /// What all event loops have counted, for Prometheus. A code that was never sent has no line.
    static func prometheusText(_ loops: [StatusCounters]) -> String {
        let name = "bramble_http_responses_total"
        var text = "# HELP \(name) Responses to visitors, by status code. The node's own checks aren't counted.\n"
        text += "# TYPE \(name) counter\n"
        for httpProtocol in HTTPProtocolLabel.allCases {
            for index in 0..<codeCount {
                let count = loops.reduce(0) { $0 + $1.counts[httpProtocol.rawValue * codeCount + index].read() }
                // With 200 always there, a rate has something to begin with.
                guard count > 0 || index + firstCode == 200 else { continue }
                text += "\(name){code=\"\(index + firstCode)\",\(httpProtocol.labels)} \(count)\n"
            }
        }
        return text
    }
}
