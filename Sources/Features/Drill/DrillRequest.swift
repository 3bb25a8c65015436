/// A request of `bramble drill`, or of the node that runs a drill.
public enum DrillRequest: Codable, Hashable, Sendable {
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

// swift-format-ignore: AllPublicDeclarationsHaveDocumentation
extension DrillRequest: ControlOperation {
    public static let signature = Signature.nested("drill", maxLength: Signature.maxLength)
    public static var defaultInput: Self? { .show }

    public var permissions: [Permission] {
        switch self {
        case .start, .show, .stop: [.group]
        case .sync, .describe, .visit, .visitOutside: [.peers]
        }
    }
}
