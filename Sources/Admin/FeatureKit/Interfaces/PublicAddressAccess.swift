package import Wire

/// The addresses at which visitors from the Internet reach this home, and the router's port mappings.
///
/// It exists once the feature `internet` has made its jobs. Earlier features must ask for it at the time of use.
package protocol PublicAddressAccess: Sendable {
    /// The last known addresses, IPv4 first; empty while nobody watches. They stay while the line is down.
    var watched: LatestValue<[IPAddress]> { get }
    /// The external ports that the router forwards, and the warnings about that; nil unless this node maintains them.
    var forwarding: (ports: [UInt16], problems: [String])? { get }

    /// Keeps the addresses current until the task is cancelled. Calls `onChange` after the first check and each change.
    func watch(_ onChange: ([IPAddress]) async -> Void) async
    /// Makes the next check due now, because the address may have changed. Does nothing while nobody watches.
    func checkSoon()
    /// Asks all sources now, even if nobody watches.
    func lookUp() async -> [IPAddress]
    /// Records the address from which a linked home sees this one connect; nil when the link is down.
    func record(seenAddress: IPAddress?, byHome id: UInt64)
}
