/// One of the linked homes, which may be this one.
package struct LinkedHome: Hashable, Sendable {
    /// The value of its ID.
    package let id: UInt64
    package let name: String
    /// Whether it only follows the others, which don't trust it.
    package let followsOnly: Bool

    package init(id: UInt64, name: String, followsOnly: Bool) {
        (self.id, self.name, self.followsOnly) = (id, name, followsOnly)
    }
}

/// Exchanges requests with the linked homes. The number of each `kind` is part of the protocol.
///
/// Only the worker has links, so only its handlers are called. Register them when the job is created.
package protocol HomeMessaging: Sendable {
    /// This home and the others; nil until a command has named this home.
    var linkedHomes: (own: LinkedHome, others: [LinkedHome])? { get }

    /// Answers the requests of one kind. The home that asks may be one that only follows.
    func answer(kind: UInt8, with handler: @escaping @Sendable (LinkedHome, _ body: [UInt8]) async -> [UInt8])
    /// Calls `handler` for each link that comes up, in a task that is cancelled when the link ends.
    func whileLinked(_ handler: @escaping @Sendable (LinkedHome) async -> Void)
    /// Sends a request from any node. Returns the response; nil if there is none in time.
    func ask(_ home: LinkedHome, kind: UInt8, _ body: [UInt8], timeout: Duration) async -> [UInt8]?
}
