internal import LinuxPlatform
internal import Logging
internal import Settings
internal import Synchronization
internal import WebServer
internal import Wire

/// Says in the log why visitors got no answer from an app: once a minute for each reason, however many there were.
final class FailureLog: Sendable {
    private struct Kind: Hashable {
        let app: String
        let failure: AppFailure
    }

    private static let pause = Duration.seconds(60)

    private let logger: Logger
    private let told = Mutex<[Kind: Instant]>([:])

    init(_ logger: Logger) { self.logger = logger }

    func note(_ failure: AppFailure, of app: AppRoute) {
        let (kind, now) = (Kind(app: app.name, failure: failure), MonotonicClock.now())
        let isNews = told.withLock { told in
            if let last = told[kind], now < last.advanced(by: Self.pause) { return false }
            told[kind] = now
            return true
        }
        guard isNews else { return }
        let reason =
            switch failure {
            case .noCopy where app.isOutside: "it can't be reached"
            case .noCopy: "it runs on no node"
            case .broken: "it ended the connection before its answer was complete"
            case .late: "it took longer than \(DurationText.write(app.answerTimeout))"
            case .busy: "this node has too many connections"
            case .full: "its copies have too much to do"
            case .circle: "it came back to where it began"
            }
        let name = app.isOutside ? VisibleText.of(app.name) : "the app \(app.name)"
        logger.warning("a request to \(name) wasn't answered: \(reason)")
    }
}
