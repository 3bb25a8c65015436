internal import ControlAPI
internal import Dashboard

/// Vitals, traffic and events of all nodes.
enum TelemetryRoutes {
    static let all: [Route] = [vitals, traffic, events]

    private static let vitals = Route(
        .get, "/api/vitals", scope: .read, summary: "Returns each node's lights, role and hardware readings.",
        returns: VitalsReport.self
    ) { call in
        try await call.send(TelemetryRequest(.vitals), for: \.vitals)
    }

    private static let traffic = Route(
        .get, "/api/traffic", scope: .read, summary: "Returns the requests, errors and latency of all nodes over time.",
        query: [.init("range", .string, "`hour` (the default) or `day`.")], returns: TrafficReport.self
    ) { call in
        guard let range = TrafficRange(rawValue: call.string("range") ?? "hour") else {
            throw APIError.invalid("\"range\" must be hour or day.")
        }
        return try await call.send(TelemetryRequest(.traffic, range: range), for: \.traffic)
    }

    private static let events = Route(
        .get, "/api/events", scope: .read,
        summary: "Returns the events of all nodes, newest first. Only administrators get alerts, sign-ins and actions.",
        query: [
            .init("limit", .integer, "The maximum number of events, from 1 to 1000. The default is 200."),
            .init("kinds", .string, "The kinds of events to return, separated by commas. The default is all."),
            .init("max_age_seconds", .integer, "Leaves out older events."),
        ], returns: EventsReport.self
    ) { call in
        let kinds = try kinds(named: call.string("kinds")).filter { !$0.isAdminOnly || call.principal?.isAdmin == true }
        let maxAge = try call.integer("max_age_seconds").map { UInt32(clamping: $0) }
        let limit = try call.integer("limit", in: TelemetryRequest.limits)
        let request = TelemetryRequest(.events, limit: limit, kinds: kinds, maxAgeSeconds: maxAge)
        return try await call.send(request, for: \.events)
    }

    private static func kinds(named list: String?) throws(APIError) -> [ClusterEvent.Kind] {
        let all = ClusterEvent.Kind.allCases
        guard let names = list?.split(separator: ",").map(String.init), !names.isEmpty else { return all }
        guard names.allSatisfy({ ClusterEvent.Kind(rawValue: $0) != nil }) else {
            throw .invalid("\"kinds\" can have only these: \(all.map(\.rawValue).joined(separator: ", ")).")
        }
        return all.filter { names.contains($0.rawValue) }
    }
}
