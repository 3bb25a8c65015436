internal import ControlAPI
internal import FeatureKit
internal import Settings

/// A change of an app's instance on this node.
enum AppEvent: String {
    case up, down
    case drained = "out of service"
    case resumed = "back in service"

    /// Adds the change to the event log.
    func record(app: String, in context: any FeatureContext) {
        let text = "The app \(app) is \(rawValue) on \(context.node.view.configuration.node.name)."
        context.events.record(
            self == .up || self == .down ? .app : .drain, text, level: self == .down ? .warning : .info)
    }
}
