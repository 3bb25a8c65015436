public import ClusterState

/// One thing that a caller can ask the daemon for. The type's stored properties are the input.
///
/// The control socket, the calls between nodes and homes, the dashboard's API and its OpenAPI document all follow from
/// this declaration. Nobody may call an operation that has no ``permissions``.
public protocol ControlOperation<Output>: Codable, Hashable, Sendable {
    /// The result of a success.
    associatedtype Output: Codable & Hashable & Sendable = ControlReply

    /// Its name, and the layout of its JSON on the socket and between nodes.
    static var signature: Signature { get }
    /// Its paths in the dashboard's API. By default, it has none.
    static var endpoints: [Endpoint<Output>] { get }
    /// The input of a request that lacks its nested object; by default nil, which refuses such a request.
    static var defaultInput: Self? { get }

    /// The command that is sent. By default, it is the signature's first.
    var command: String { get }
    /// Who may call it. By default, nobody.
    var permissions: [Permission] { get }
    /// The node that executes it. By default, the one that gets the request.
    var placement: Placement { get }
    /// What must be on the disks before a success is reported. By default, nothing.
    var persistence: Persistence { get }
    /// Whether it only reads, and `watch` may repeat it five times a second. By default, it may not.
    var isWatchable: Bool { get }

    /// Whether it changes what the linked homes share, which a home that only follows can't. By default, it doesn't.
    func changesLinkedHomes(_ records: SharedRecords) -> Bool
    /// Checks the input, which is untrusted, and may normalize it.
    mutating func validate() throws(Refusal)
}

// swift-format-ignore: AllPublicDeclarationsHaveDocumentation
extension ControlOperation {
    public static var endpoints: [Endpoint<Output>] { [] }
    public static var defaultInput: Self? { nil }
    public var command: String { Self.signature.commands[0] }
    public var permissions: [Permission] { [] }
    public var placement: Placement { .receiver }
    public var persistence: Persistence { .none }
    public var isWatchable: Bool { false }
    public func changesLinkedHomes(_ records: SharedRecords) -> Bool { false }
    public mutating func validate() throws(Refusal) {}
}

/// The node that executes an operation.
public enum Placement: Hashable, Sendable {
    /// The node that gets the request.
    case receiver
    /// The node that does the work of the job that handles it. That needs the permission `peers`, and for a job of all
    /// homes also `homes`.
    case worker
}

/// What must be on the disks before an operation's success is reported.
public enum Persistence: Hashable, Sendable {
    /// Nothing, or only what has its own protocol for that, as the settings and the cluster keys do.
    case none
    /// This node's list of peers and its pairing record.
    case nodeFiles
    /// The shared records, on the running nodes.
    case records
    /// The shared records, after the release that it selects has gone live.
    case activation
    /// The shared records, with a change of a token or a password. The reply completes this clause with the nodes
    /// that have the change.
    case credential(String)

    /// The longest time for which the daemon holds back a reply, while no node has stored the change.
    public static let timeout = Duration.seconds(10)
}

/// Why a request is invalid, or wasn't executed. The caller gets the text.
public struct Refusal: Error, Hashable, Sendable, CustomStringConvertible {
    /// What happened, and what to do.
    public let description: String

    /// Creates a refusal.
    public init(_ description: String) { self.description = description }
}
