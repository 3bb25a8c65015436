internal import ControlAPI

/// A request of `bramble drill`, or of the node that runs a drill.
enum DrillRequest: Codable, Hashable, Sendable {
    /// Starts a drill, unless one is running. With `plug`, it ends by waiting for a pulled plug.
    case start(plug: Bool)
    /// Returns the running or the latest drill.
    case show
    /// Ends the running drill.
    case stop
    /// Offers a report to the receiver, and returns the receiver's.
    case sync(report: DrillReport?)
    /// Returns a description of the receiver's machine as the message.
    case describe
    /// Requests the sites at a floating address, which the node with this ID holds.
    case visit(address: String, holder: String)
    /// Checks the public names, if the receiver is the worker.
    case visitOutside
}

extension DrillRequest: ControlOperation {
    struct Output: Codable, Hashable, Sendable {
        /// The description, or what a check has found; nil if the node can't tell.
        var message: String?
        /// The running or the latest drill.
        var drill: DrillReport?
    }

    static let signature = Signature.nested("drill", maxLength: Signature.maxLength)
    static var defaultInput: Self? { .show }

    var isWatchable: Bool { self == .show }
    var permissions: [Permission] {
        switch self {
        case .start, .show, .stop: [.group]
        case .sync, .describe, .visit, .visitOutside: [.peers]
        }
    }
}
