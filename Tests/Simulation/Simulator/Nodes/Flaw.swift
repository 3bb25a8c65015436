/// A rule that a node on the network breaks, to show that a checker notices.
enum Flaw: Hashable, Sendable, CaseIterable {
    case neverClaims
    case neverRenews
    case neverReleasesAddress
    case neverAnnounces
    /// Its lights stay as they are, once it is a member.
    case frozenLights
    /// Does what a datagram says that no key has sealed.
    case obeysUnsealedDatagrams
    /// Hears nothing any more once it has heard junk, as a receiver does that ends with the first error.
    case stopsReceivingAfterJunk
    /// Seals with a key of its own.
    case wrongKey
    /// Seals with a new key at once, whoever has it.
    case sealsTooSoon
    /// Says that it has a new key on its disk, and has not.
    case losesKeyWrites
    /// Says that it has all of a release, and has nothing of it.
    case fakesFetches
    /// Keeps nothing of what it shares with the others on its disk.
    case losesSiteWrites
    /// Never changes over to what the others serve.
    case neverSwitchesRelease
    /// What it sends from an address that another host holds gets nowhere.
    case dropsSharedAddressPackets
    /// Has the shared records on its disk before its own note that it is out of service, which is lost.
    case losesDrainState
}

/// Breaks one rule, or none, in what a node wants done.
struct FlawInjector: Sendable {
    let flaw: Flaw?
    private var lastClaim: HostAction?

    init(_ flaw: Flaw?) { self.flaw = flaw }

    mutating func apply(to actions: [HostAction]) -> [HostAction] {
        var result = flaw == .neverReleasesAddress ? [lastClaim].compactMap { $0 } : []
        for action in actions {
            switch (action, flaw) {
            case (.claim, .neverClaims), (.release, .neverReleasesAddress), (.announce, .neverAnnounces): continue
            case (.claim, .neverRenews) where lastClaim != nil: continue
            case (.claim, _): lastClaim = action
            case (.release, _): lastClaim = nil
            default: break
            }
            result.append(action)
        }
        return result
    }
}
