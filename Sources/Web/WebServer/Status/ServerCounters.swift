internal import Synchronization

/// The metrics of one event loop. Only that loop writes them; any thread may read them.
final class EventLoopCounters: Sendable {
    private let informational = Atomic<UInt64>(0)
    private let successes = Atomic<UInt64>(0)
    private let redirections = Atomic<UInt64>(0)
    private let clientErrors = Atomic<UInt64>(0)
    private let serverErrors = Atomic<UInt64>(0)
    private let bytes = Atomic<UInt64>(0)
    private let open = Atomic<Int>(0)
    private let busyConnections = Atomic<Int>(0)
    private let busyProxyConnections = Atomic<Int>(0)
    private let refused = Atomic<UInt64>(0)
    private let timedOut = Atomic<UInt64>(0)

    /// The time from each request to the start of its response.
    let latencies = LatencyHistogram()
    /// The responses to clients by status code.
    let statuses = StatusCounters()

    /// Counts a response of `bytes` bytes. Responses to the node itself (`isThisNode`) are left out of `statuses`, but
    /// count in the class and byte totals.
    func recordResponse(_ status: UInt16, bytes: Int, over httpProtocol: HTTPProtocolLabel, isThisNode: Bool) {
        if !isThisNode { statuses.record(status, over: httpProtocol) }
        self.bytes.add(UInt64(bytes), ordering: .relaxed)
        switch status / 100 {
        case 1: informational.add(1, ordering: .relaxed)
        case 2: successes.add(1, ordering: .relaxed)
        case 3: redirections.add(1, ordering: .relaxed)
        case 4: clientErrors.add(1, ordering: .relaxed)
        default: serverErrors.add(1, ordering: .relaxed)
        }
    }

    func incrementOpenConnections() { open.add(1, ordering: .relaxed) }
    func decrementOpenConnections() { open.subtract(1, ordering: .relaxed) }
    /// Sets the number of connections with a request or response in progress, and how many come from proxies.
    func setBusyConnectionCount(_ count: Int, fromProxies: Int) {
        busyConnections.store(count, ordering: .relaxed)
        busyProxyConnections.store(fromProxies, ordering: .relaxed)
    }
    func recordRefusedConnection() { refused.add(1, ordering: .relaxed) }
    func recordTimeout() { timedOut.add(1, ordering: .relaxed) }

    /// The number of responses per status class: 1xx, 2xx, 3xx, 4xx, and all others.
    var responsesByClass: [UInt64] {
        [
            informational.load(ordering: .relaxed), successes.load(ordering: .relaxed),
            redirections.load(ordering: .relaxed),
            clientErrors.load(ordering: .relaxed), serverErrors.load(ordering: .relaxed),
        ]
    }
    var sentBytes: UInt64 { bytes.load(ordering: .relaxed) }
    var openConnections: Int { open.load(ordering: .relaxed) }
    /// The number of connections with a request or response in progress. An HTTP/2 connection counts once.
    var requestsInFlight: Int { busyConnections.load(ordering: .relaxed) }
    var proxyRequestsInFlight: Int { busyProxyConnections.load(ordering: .relaxed) }
    var refusedConnections: UInt64 { refused.load(ordering: .relaxed) }
    var timeouts: UInt64 { timedOut.load(ordering: .relaxed) }
}

/// The metrics of one server, summed over its event loops.
struct ServerCounters: Sendable {
    let loops: [EventLoopCounters]

    var requests: UInt64 { loops.reduce(0) { $0 + $1.responsesByClass.reduce(0, +) } }
    var openConnections: Int { loops.reduce(0) { $0 + $1.openConnections } }
    /// The number of connections with a request or response in progress. An HTTP/2 connection counts once.
    var requestsInFlight: Int { loops.reduce(0) { $0 + $1.requestsInFlight } }
    var refusedConnections: UInt64 { loops.reduce(0) { $0 + $1.refusedConnections } }

    /// The metrics in the Prometheus text format 0.0.4.
    var prometheusText: String {
        var text = "# HELP bramble_http_requests_total Requests answered, by status class.\n"
        text += "# TYPE bramble_http_requests_total counter\n"
        for index in 0..<5 {
            let count = loops.reduce(0) { $0 + $1.responsesByClass[index] }
            text += "bramble_http_requests_total{class=\"\(index + 1)xx\"} \(count)\n"
        }
        text += StatusCounters.prometheusText(loops.map(\.statuses))
        text += LatencyHistogram.prometheusText(loops.map(\.latencies))
        text += Self.metric(
            "bramble_http_response_bytes_total", "counter", "Bytes of responses handed to the system to send.",
            loops.reduce(0) { $0 + $1.sentBytes })
        text += Self.metric(
            "bramble_http_connections", "gauge", "Connections open now.", UInt64(max(0, openConnections)))
        text += Self.metric(
            "bramble_http_requests_in_flight", "gauge",
            "Connections with a request or a response under way, at most half a second ago.",
            UInt64(max(0, requestsInFlight)))
        text += Self.metric(
            "bramble_http_connections_refused_total", "counter",
            "Connections refused because too many were open.", refusedConnections)
        text += Self.metric(
            "bramble_http_timeouts_total", "counter", "Connections ended because the client was too slow.",
            loops.reduce(0) { $0 + $1.timeouts })
        return text
    }

    private static func metric(_ name: String, _ type: String, _ help: String, _ value: UInt64) -> String {
        "# HELP \(name) \(help)\n# TYPE \(name) \(type)\n\(name) \(value)\n"
    }
}
