internal import ControlAPI
internal import Settings

/// A change of an app's instance on this node.
enum AppEvent: String {
    case up, down
    case drained = "out of service"
    case resumed = "back in service"

    /// Adds the change to the event log.
    func record(app: String, in daemonState: DaemonState) {
        let text = "The app \(app) is \(rawValue) on \(daemonState.snapshot.configuration.node.name)."
        daemonState.events.record(
            self == .up || self == .down ? .app : .drain, text, level: self == .down ? .warning : .info)
    }
}
