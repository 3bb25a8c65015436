/// A deliberate bug in a simulated node. Mutation tests use it to show that a checker detects the bug.
enum Flaw: Hashable, Sendable {
    /// Never adds the floating address.
    case neverClaims
    /// Never renews the floating address's lease.
    case neverRenews
    case neverReleasesAddress
    /// Sends no gratuitous ARP.
    case neverAnnounces
    /// Its status LEDs stop changing once they show "member".
    case frozenLights
    /// Drains when it receives an unauthenticated one-byte datagram.
    case obeysUnsealedDatagrams
    /// Ignores all datagrams after a malformed one, like a receive loop that exits on its first error.
    case stopsReceivingAfterJunk
    /// Uses a cluster key that no other node has.
    case wrongKey
    /// Encrypts with a new key before its peers have it.
    case sealsTooSoon
    /// Reports new keys as stored without writing them.
    case losesKeyWrites
    /// Reports a release as fetched without fetching it.
    case fakesFetches
    /// Writes neither the replicated site state nor the active release to its disk.
    case losesSiteWrites
    /// Never activates a new release.
    case neverSwitchesRelease
    /// The network drops what it sends from a floating address that another host holds.
    case dropsSharedAddressPackets
    /// Stores the replicated records, but not its own drain state.
    case losesDrainState
    /// Reports the cluster's settings as stored without writing them.
    case losesSettingsWrites
    /// Stores new settings, but keeps the ones in force that it started with.
    case neverAppliesSettings
    /// Takes every line of its file for a change, at each start.
    case reappliesSettingsFile
    /// Its status reports no problem with any floating address.
    case hidesAddressProblems
    /// Orders changes only by how many came before them.
    case ignoresWallClock
    /// Removes a release that has lost against one whose author didn't know of it.
    case dropsLosers
    /// Applies a site's removal to releases that its author hadn't seen.
    case removesUnseenReleases
    /// Reports records without any token as stored without writing them.
    case losesLastRevocation
}

/// Applies the flaws that concern floating addresses to a host's actions.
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
