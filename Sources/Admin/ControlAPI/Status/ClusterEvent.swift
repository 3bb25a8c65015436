/// Something that has happened in the cluster, as listed by `bramble events` and `/api/events`.
public struct ClusterEvent: Codable, Hashable, Sendable {
    /// What an event is about. The names are stored and exchanged, so they never change.
    public enum Kind: String, CaseIterable, Codable, Sendable {
        /// A node has taken a floating address.
        case takeover
        /// A node has stopped, or no longer answers.
        case nodeGone = "node_gone"
        /// A node that was gone answers again.
        case nodeBack = "node_back"
        /// A node's daemon has started.
        case start
        /// A release has gone live.
        case release
        /// The cluster's settings have changed.
        case settings
        /// A node was drained or resumed.
        case drain
        /// An app has gone down or come up on a node.
        case app
        /// A certificate was issued, or an order has failed.
        case certificate
        /// The link to another home has gone down or come up.
        case home
        /// A hardware problem has begun or ended.
        case hardware
        /// A source was deployed, or has failed.
        case source
        /// A mirror was brought up to date, or has failed.
        case mirror
        /// A backup was made or restored, or has failed.
        case backup
        /// An update of the cards' system is available, or has started, ended or failed.
        case update
        /// An alert was sent, or couldn't be sent.
        case alert
        /// Someone has signed in, or has failed to.
        case signIn = "sign_in"
        /// An operator has done something else, such as restarting a node.
        case action

        /// Whether only administrators see these events in the dashboard.
        public var isAdminOnly: Bool { self == .alert || self == .signIn || self == .action }
    }

    /// How serious an event is.
    public enum Level: String, CaseIterable, Codable, Sendable {
        /// It is intended or good.
        case info
        /// Something has failed.
        case warning
    }

    /// The maximum length of the text in bytes.
    public static let maxTextLength = 255

    /// Identifies the event on all nodes: 16 hexadecimal digits.
    public var id: String
    /// What the event is about.
    public var kind: Kind
    /// How serious it is.
    public var level: Level
    /// The name of the node that it concerns, if any.
    public var node: String?
    /// What has happened, in full sentences.
    public var text: String
    /// The time since the event, in milliseconds.
    public var ageMilliseconds: Int64
    /// When it happened, in seconds since 1970; nil if no node's clock has told.
    public var time: Int64?
    /// Whether the age is only a lower bound, because the node has restarted since and can't tell how long it was off.
    public var isApproximate: Bool

    /// Creates an event.
    public init(
        id: String, kind: Kind, level: Level, node: String?, text: String, ageMilliseconds: Int64, time: Int64?,
        isApproximate: Bool
    ) {
        (self.id, self.kind, self.level, self.node, self.text) = (id, kind, level, node, text)
        (self.ageMilliseconds, self.time, self.isApproximate) = (ageMilliseconds, time, isApproximate)
    }

    enum CodingKeys: String, CodingKey {
        case id, kind, level, node, text, time
        case ageMilliseconds = "age_ms"
        case isApproximate = "approximate"
    }
}
