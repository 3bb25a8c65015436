/// A request for the node that keeps the mirrors. The reply has their status, when they are idle or after `maxWait`.
public struct MirrorRequest: Codable, Hashable, Sendable {
    /// What to do.
    public enum Action: String, Codable, Hashable, Sendable {
        /// Compare the bucket with the release now, and repair it.
        case sync
        /// Start nothing.
        case wait
    }

    /// How long the node waits for a sync to end before it answers.
    public static let maxWait = Duration.seconds(3)
    /// How long a client should wait for the reply, which may come from another home.
    public static let timeout = Duration.seconds(30)

    /// What to do.
    public var action: Action
    /// The mirror; nil for all.
    public var name: String?

    /// Creates a request.
    public init(_ action: Action, name: String? = nil) { (self.action, self.name) = (action, name) }
}

// swift-format-ignore: AllPublicDeclarationsHaveDocumentation
extension MirrorRequest: ControlOperation {
    public static let signature = Signature.nested("mirror")

    public var permissions: [Permission] { [.group, .peers, .homes] }
    public var placement: Placement { .worker }
}
