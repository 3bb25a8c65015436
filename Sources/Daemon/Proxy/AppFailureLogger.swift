internal import LinuxPlatform
internal import Logging
internal import ReverseProxy
internal import Settings
internal import Synchronization
internal import Wire

/// Logs why proxied requests failed, at most once a minute for each app and reason.
final class AppFailureLogger: Sendable {
    private struct Key: Hashable {
        let app: String
        let failure: ProxyFailure
    }

    private static let minLogInterval = Duration.seconds(60)

    private let logger: Logger
    private let lastLoggedAt = Mutex<[Key: Instant]>([:])

    init(_ logger: Logger) { self.logger = logger }

    func log(_ failure: ProxyFailure, of app: AppRoute) {
        let (key, now) = (Key(app: app.name, failure: failure), MonotonicClock.now())
        let shouldLog = lastLoggedAt.withLock { lastLoggedAt in
            if let last = lastLoggedAt[key], now < last.advanced(by: Self.minLogInterval) { return false }
            lastLoggedAt[key] = now
            return true
        }
        guard shouldLog else { return }
        let reason =
            switch failure {
            case .noHealthyUpstream where app.isExternal: "it can't be reached"
            case .noHealthyUpstream where app.isSiteRelay: "no node that has it can be reached"
            case .noHealthyUpstream: "it runs on no node"
            case .connectionBroken: "it ended the connection before its answer was complete"
            case .timedOut: "it took longer than \(DurationFormat.format(app.responseTimeout))"
            case .nodeOverloaded: "this node has too many connections"
            case .upstreamsOverloaded: "its copies have too much to do"
            case .loopDetected: "it came back to where it began"
            }
        let name = app.isExternal || app.isSiteRelay ? TerminalText.escape(app.name) : "the app \(app.name)"
        logger.warning("a request to \(name) wasn't answered: \(reason)")
    }
}
