import ClusterState
import NodeCore
import Wire

/// An operator's command or a local failure on one node. The case names appear in traces.
enum Intervention: Hashable, Sendable {
    case drain, resume
    /// `bramble drain NODE` or `bramble resume NODE` for another host, which may be off.
    case drainOther(HostID), resumeOther(HostID)
    /// The node's health check starts failing, or passes again.
    case sicken, cure
    /// `bramble key rotate`, to `sampleKey` of this number.
    case rotateKey(UInt64)
    /// `bramble publish`, of `sampleRelease` of this number.
    case publish(UInt64)
    case rollBack
    /// `bramble publish` for a hosted site, and `bramble sites remove`.
    case publishSite(HostName, UInt64), removeSite(HostName)
    case addToken(UInt64), revokeToken
    /// `bramble config set`, `unset` or `bramble password`.
    case changeSettings([SettingEdit])
    /// The disk becomes full, or has free space again.
    case fillDisk, emptyDisk
}

extension NodeHost {
    mutating func intervene(_ intervention: Intervention, at now: Instant) -> [HostAction] {
        switch intervention {
        case .drain, .resume: setDraining(intervention == .drain, at: now)
        case .drainOther(let other): setDraining(true, of: other, at: now)
        case .resumeOther(let other): setDraining(false, of: other, at: now)
        case .sicken: setHealth(Health([.storeUnreadable("the card is worn out")]), at: now)
        case .cure: setHealth(.healthy, at: now)
        case .publish(let number): publish(sampleRelease(number), at: now)
        case .publishSite(let host, let number): publish(sampleRelease(number), as: host, at: now)
        case .removeSite(let host): removeSite(host, at: now)
        case .addToken(let number): addToken(number, at: now)
        case .revokeToken: revokeToken(at: now)
        case .rollBack: rollBack(at: now)
        case .changeSettings(let edits): changeSettings(edits, at: now)
        case .fillDisk, .emptyDisk: setDisk(isFull: intervention == .fillDisk)
        case .rotateKey(let number):
            changeKeys(at: now) { (node) throws(KeyRotationError) in try node.rotateKey(to: sampleKey(number), at: now)
            }
        }
    }
}
