/// A service that gets alerts, or the heartbeat. It has neither the URL nor the token.
struct AlertTargetStatus: Codable, Hashable, Sendable {
    /// The target's name; `heartbeat` for the heartbeat.
    var name: String
    /// The kind, as in the settings; `heartbeat` for the heartbeat.
    var kind: String
    /// Why it doesn't take its messages, or hasn't taken the test, in full sentences; nil if nothing has failed.
    var problem: String?
    /// True if this home doesn't send to it, because it is in the local network of another home; otherwise nil.
    var isElsewhere: Bool?

    /// How long a client should wait for the result of a test.
    static let testTimeout = Duration.seconds(40)

    enum CodingKeys: String, CodingKey {
        case name, kind, problem
        case isElsewhere = "elsewhere"
    }
}
