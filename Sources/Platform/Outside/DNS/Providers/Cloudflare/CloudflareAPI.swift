internal import FoundationEssentials

/// The calls of Cloudflare's API v4 that DNS needs.
struct CloudflareAPI: Sendable {
    /// Cloudflare allows 1200 requests in five minutes.
    static let requestInterval = Duration.milliseconds(250)
    private static let maxPages = 20

    let zones = ZoneCache<String>(
        missingZoneAdvice: "Check the spelling, and that the token may read the zone at Cloudflare")
    private let token: String
    private let endpoint: String
    private let http: any OutsideHTTPTransport
    private let pacer: RequestPacer

    init(token: String, endpoint: String?, http: any OutsideHTTPTransport, interval: Duration = requestInterval) {
        self.token = token
        self.endpoint = URLEncoding.base(endpoint ?? "https://api.cloudflare.com/client/v4")
        self.http = http
        pacer = RequestPacer(interval: interval)
    }

    /// The ID of the zone of this name. Several accounts can have one, of which one is active.
    func zoneID(named name: String) async throws(DNSProviderError) -> String? {
        // Zones have their Unicode names, which the filter doesn't reliably find by the ASCII form.
        let filter = name.contains("xn--") ? [] : [("name", name)]
        let all: [CloudflareZone] = try await list("/zones", filter + [("per_page", "50")])
        let matches = all.filter { DNSName.ascii($0.name) == name }
        return (matches.first { $0.status == "active" } ?? matches.first)?.id
    }

    /// The records of all types at `name`.
    func records(named name: String, in zone: String) async throws(DNSProviderError) -> [CloudflareRecord] {
        let all: [CloudflareRecord] = try await list(path(of: zone), [("name.exact", name), ("per_page", "100")])
        return all.filter { $0.name.map(DNSName.ascii) == name }
    }

    /// Runs `batch`, and returns the records that it affected.
    func run(_ batch: CloudflareBatch, in zone: String) async throws(DNSProviderError) -> CloudflareBatch {
        guard let body = try? JSONEncoder().encode(batch) else { throw .refused("the change can't be encoded") }
        let response: CloudflareResponse<CloudflareBatch> = try await send(path(of: zone) + "/batch", body: Array(body))
        return response.result
    }

    private func path(of zone: String) -> String { "/zones/\(URLEncoding.encode(zone))/dns_records" }

    private func list<Item: Decodable & Sendable>(
        _ path: String, _ parameters: [(String, String)]
    ) async throws(DNSProviderError) -> [Item] {
        var items: [Item] = []
        for page in 1...Self.maxPages {
            let response: CloudflareResponse<[Item]> = try await send(
                path + URLEncoding.query(parameters + [("page", "\(page)")]))
            items += response.result
            if page >= response.pageCount { return items }
        }
        throw .refused("Cloudflare's list has more than \(Self.maxPages) pages")
    }

    private func send<Payload>(
        _ target: String, body: [UInt8]? = nil
    ) async throws(DNSProviderError) -> CloudflareResponse<Payload> {
        var request = OutsideHTTPRequest(
            method: body == nil ? "GET" : "POST", url: endpoint + target,
            headers: ["Authorization": "Bearer \(token)"], body: body)
        if body != nil { request.headers["Content-Type"] = "application/json" }
        let response = try await pacer.send(request, to: "Cloudflare", over: http)
        do {
            return try CloudflareResponse(response, hiding: token)
        } catch {
            switch error {
            case .throttled(let delay): throw await pacer.pause(for: delay)
            case .refused, .badCredentials: zones.removeAll()
            case .conflict, .transient, .cname: break
            }
            throw error
        }
    }
}
