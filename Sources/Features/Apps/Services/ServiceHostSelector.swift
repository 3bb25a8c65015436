internal import Balancing

/// Selects the `Host` header for the HTTP check of a service.
///
/// A standby fails its check for months, so trying every host until one passes would multiply its load. Status 503
/// therefore also counts as accepting a host.
struct ServiceHostSelector {
    private var acceptedHost: String?

    /// Runs `check` with the host that the service accepted last. If there is none, or the service rejects it, tries
    /// `hosts` in order. Returns nil if the service is available.
    mutating func run(hosts: [String], check: (String) async -> UpstreamProblem?) async -> UpstreamProblem? {
        if let acceptedHost {
            let problem = await check(acceptedHost)
            if problem == nil || problem == .badStatus(503) || Self.isUnresponsive(problem) { return problem }
        }
        acceptedHost = nil
        var firstProblem: UpstreamProblem?
        for host in hosts {
            let problem = await check(host)
            // Keep looking after a 503: a proxy also sends it for a host that it doesn't know.
            if problem == nil || problem == .badStatus(503) { acceptedHost = host }
            if problem == nil || Self.isUnresponsive(problem) { return problem }
            firstProblem = firstProblem ?? problem
        }
        return firstProblem
    }

    private static func isUnresponsive(_ problem: UpstreamProblem?) -> Bool {
        problem == .connectionRefused || problem == .timedOut
    }
}
