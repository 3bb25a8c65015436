/// The scheme and HTTP version of a response, as a metrics label.
enum HTTPProtocolLabel: Int, CaseIterable, Sendable {
    /// HTTP/1.1 and HTTP/1.0.
    case http
    /// HTTP/1 over TLS.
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

/// Counts responses to clients by status code and protocol.
final class StatusCounters: Sendable {
    private static let firstCode = 100
    private static let codeCount = 500
    /// One counter per status code for each of the three protocols.
    private let counts = InlineArray<1500, SingleWriterCounter> { _ in SingleWriterCounter() }

    /// Counts one response. Call only on the event loop that owns these counters.
    func record(_ status: UInt16, over httpProtocol: HTTPProtocolLabel) {
        let index = Int(status) - Self.firstCode
        guard (0..<Self.codeCount).contains(index) else { return }
        counts[httpProtocol.rawValue * Self.codeCount + index].add()
    }

    /// Returns the number of responses with these codes, which must be from 100 to 599, over all protocols.
    func count(of codes: Range<Int>) -> UInt64 {
        var sum: UInt64 = 0
        for httpProtocol in HTTPProtocolLabel.allCases {
            for code in codes { sum += counts[httpProtocol.rawValue * Self.codeCount + code - Self.firstCode].read() }
        }
        return sum
    }

    /// The sum of all event loops' counters in the Prometheus text format. Codes that were never sent are omitted.
    static func prometheusText(_ loops: [StatusCounters]) -> String {
        let name = "bramble_http_responses_total"
        var text = "# HELP \(name) Responses to visitors, by status code. The node's own checks aren't counted.\n"
        text += "# TYPE \(name) counter\n"
        for httpProtocol in HTTPProtocolLabel.allCases {
            for index in 0..<codeCount {
                let count = loops.reduce(0) { $0 + $1.counts[httpProtocol.rawValue * codeCount + index].read() }
                // Always export 200, so that `rate()` has a starting value.
                guard count > 0 || index + firstCode == 200 else { continue }
                text += "\(name){code=\"\(index + firstCode)\",\(httpProtocol.labels)} \(count)\n"
            }
        }
        return text
    }
}
