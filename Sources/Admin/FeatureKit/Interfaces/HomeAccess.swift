/// What this node knows of the linked homes.
package protocol HomeAccess: Sendable {
    /// Whether a connected home may have later releases or more private pages than this one. Only the worker knows.
    var isBehindOtherHome: Bool { get }
}
