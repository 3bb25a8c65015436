/// The daemon's assessment of whether this node can serve. If it cannot, it stays out of the VRRP election.
public struct Health: Hashable, Sendable {
    /// Why a node cannot serve. The payload is the message for the operator.
    public enum Reason: Hashable, Sendable {
        /// The daemon has started and has not yet checked itself.
        case starting
        /// There is no release to serve.
        case noSite(String)
        /// The node's request to its own web server did not get the expected response.
        case httpUnanswered(String)
        /// The store cannot be read.
        case storeUnreadable(String)
        /// Reads from the store take longer than any client would wait.
        case storeSlow(String)
        /// No interface has a carrier.
        case linkDown(String)
        /// A configured interface does not exist.
        case noSuchInterface(String)
        /// The kernel refuses to add a floating address.
        case cannotClaim(String)

        /// Whether the reason is `linkDown`.
        public var isLinkDown: Bool { if case .linkDown = self { true } else { false } }

        /// A stable identifier for metrics and the API.
        public var name: String {
            switch self {
            case .starting: "starting"
            case .noSite: "no_site"
            case .httpUnanswered: "http_unanswered"
            case .storeUnreadable: "store_unreadable"
            case .storeSlow: "store_slow"
            case .linkDown: "link_down"
            case .noSuchInterface: "no_such_interface"
            case .cannotClaim: "cannot_claim"
            }
        }

        /// The message for the operator.
        public var text: String {
            switch self {
            case .starting: "the first self-check isn't done yet"
            case .noSite(let detail), .httpUnanswered(let detail), .storeUnreadable(let detail),
                .storeSlow(let detail), .linkDown(let detail), .noSuchInterface(let detail), .cannotClaim(let detail):
                detail
            }
        }
    }

    /// All current reasons not to serve; empty on a healthy node.
    public var reasons: [Reason]

    /// Whether a condition switches the attention light on.
    public var needsAttention: Bool

    /// Whether this node should lead only if no other node can: it has lost its data, including the cluster's site, or
    /// its web server doesn't listen at a floating address.
    public var isLastResort: Bool

    /// Whether the data folder is read-only or full, so that uploads to this node would fail.
    public var cannotWrite: Bool

    /// Creates a health value with the given reasons not to serve.
    public init(
        _ reasons: [Reason], needsAttention: Bool = false, isLastResort: Bool = false, cannotWrite: Bool = false
    ) {
        self.reasons = reasons
        self.needsAttention = needsAttention
        self.isLastResort = isLastResort
        self.cannotWrite = cannotWrite
    }

    /// Nothing is wrong.
    public static let healthy = Health([])
    /// The state before the first self-check.
    public static let starting = Health([.starting])

    /// Whether the node may serve.
    public var isServing: Bool { reasons.isEmpty }
}
