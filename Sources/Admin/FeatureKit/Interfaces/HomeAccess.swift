/// What this node knows of the linked homes.
package protocol HomeAccess: Sendable {
    /// Whether a connected home may have later releases or more private pages than this one. Only the worker knows.
    var isBehindOtherHome: Bool { get }
    /// This home's ID; nil if it has never been linked.
    var ownHomeID: UInt64? { get }
    /// Why this home can't publish, as sentences that start in lower case; nil unless it only follows.
    var publishRefusal: String? { get }
}
