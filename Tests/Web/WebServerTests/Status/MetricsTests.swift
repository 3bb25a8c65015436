import NIOCore
import Testing

@testable import WebServer

@Suite("Metrics of the web server")
struct MetricsTests {
    /// The samples of a page, by name and labels.
    private static func samples(_ text: String) -> [String: Double] {
        var samples: [String: Double] = [:]
        for line in text.split(separator: "\n") where !line.hasPrefix("#") {
            let parts = line.split(separator: " ")
            if parts.count == 2 { samples[String(parts[0])] = Double(parts[1]) }
        }
        return samples
    }

    @Test("visitors' answers are counted by their code, with the time until they began, and the node's own aren't")
    func responses() async throws {
        try await TestServer.with { server async throws in
            for _ in 0..<5 { _ = try await server.get("/") }
            try await server.client(stranger: true) { client throws in
                for target in ["/", "/", "/nothing"] {
                    client.send("GET \(target) HTTP/1.1\r\nHost: a\r\n\r\n")
                    _ = try client.reply()
                }
            }
            let samples = Self.samples(try await server.get("/.bramble/metrics").text)
            #expect(samples["bramble_http_responses_total{code=\"200\",scheme=\"http\",version=\"1\"}"] == 2)
            #expect(samples["bramble_http_responses_total{code=\"404\",scheme=\"http\",version=\"1\"}"] == 1)
            #expect(samples["bramble_http_requests_total{class=\"2xx\"}"] == 7)
            let name = "bramble_http_response_latency_seconds"
            #expect(samples["\(name)_count"] == 3 && samples["\(name)_bucket{le=\"+Inf\"}"] == 3)
            #expect(try #require(samples["\(name)_sum"]) > 0)
        }
    }

    @Test("a time is in the bucket of the next higher bound and in all above it")
    func buckets() {
        let counters = LatencyHistogram()
        for time in [0, 100, 101, 2_000, 20_000_000] as [Int64] { counters.record(.microseconds(time)) }
        let samples = Self.samples(LatencyHistogram.prometheusText([counters, LatencyHistogram()]))
        let name = "bramble_http_response_latency_seconds"
        let expected = ["0.0001": 2, "0.0003": 3, "0.001": 3, "0.003": 4, "10": 4, "+Inf": 5]
        for (bound, count) in expected { #expect(samples["\(name)_bucket{le=\"\(bound)\"}"] == Double(count)) }
        #expect(samples["\(name)_sum"] == 20.002201)
    }

    @Test("a protocol switch counts as 1xx, not as a server error")
    func switchingProtocols() {
        let loop = EventLoopCounters()
        loop.recordResponse(101, bytes: 0, over: .http, isThisNode: false)
        let counters = ServerCounters(loops: [loop])
        #expect(counters.requests == 1)
        let samples = Self.samples(counters.prometheusText)
        #expect(samples["bramble_http_requests_total{class=\"1xx\"}"] == 1)
        #expect(samples["bramble_http_requests_total{class=\"5xx\"}"] == 0)
    }
}
