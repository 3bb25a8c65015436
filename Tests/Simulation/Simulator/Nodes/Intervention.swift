import NodeCore
import Wire

/// What people and the surroundings do to a node while the network has its own faults.
enum Intervention: Hashable, Sendable {
    case drain, resume
    /// `bramble drain NODE`, or `resume`, for another host, whether it is on or not.
    case drainOther(HostID), resumeOther(HostID)
    /// The node can no longer serve, or can again.
    case sicken, cure
    /// `bramble key rotate`, to the key that follows from this number.
    case rotateKey(UInt64)
    /// `bramble publish`, of the release that follows from this number.
    case publish(UInt64)
    case rollBack
    /// There is no room on the disk any more, or there is again.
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
        case .rollBack: rollBack(at: now)
        case .fillDisk, .emptyDisk: setDisk(isFull: intervention == .fillDisk)
        case .rotateKey(let number):
            changeKeys(at: now) { (node) throws(KeyRotationError) in try node.rotateKey(to: sampleKey(number), at: now)
            }
        }
    }
}
