@testable import Dashboard

extension FuzzTarget {
    /// The path and query of a request to the dashboard.
    static let dashboardTarget = FuzzTarget("dashboard-target", maxLength: 300) {
        ["/", "/api/nodes/pi%2Foak/drain", "/api/logs?text=a+b%C3%A4&limit=5&limit&=", "/%?%4"].map { Array($0.utf8) }
    } check: { bytes throws(Violation) in
        guard let target = RequestTarget(String(decoding: bytes, as: UTF8.self)) else { return }
        func encoded(_ text: String) -> String {
            text.utf8.map { ($0 < 16 ? "%0" : "%") + String($0, radix: 16) }.joined()
        }
        let query = target.query.map { encoded($0) + "=" + encoded($1) }.joined(separator: "&")
        let text = "/" + target.segments.map(encoded).joined(separator: "/") + "?" + query
        try require(RequestTarget(text) == target, "a target changes when it is encoded again: \(text)")
        let node = target.match("/api/nodes/{node}/drain")?["node"]
        try require(node == nil || node == target.segments[2] && node != "", "a parameter that is not its segment")
    }
}
