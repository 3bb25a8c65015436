import ClusterState
import Membership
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

    mutating func setDraining(_ draining: Bool, at now: Instant) -> [HostAction] {
        execute(node.setDraining(draining, at: now), at: now)
    }

    /// Drains or resumes another host. Does nothing if that isn't a known member.
    mutating func setDraining(_ draining: Bool, of other: HostID, at now: Instant) -> [HostAction] {
        // A host with a new card has a second entry of the same name. Prefer the one that is present.
        let members = node.snapshot.members.filter { $0.info.name == other.description }
        guard let member = members.first(where: \.state.isPresent) ?? members.last else { return [] }
        return execute(node.setDraining(draining, of: member.id, at: now).actions, at: now)
    }

    /// Simulates `bramble forget` for a node that is gone.
    mutating func forget(_ node: NodeID, at now: Instant) -> [HostAction] {
        execute(self.node.forget(node, at: now) ?? [], at: now)
    }

    mutating func applyConfiguredKeys(_ sealingKeys: SealingKeys, at now: Instant) -> [HostAction] {
        execute(node.applyConfiguredKeys(sealingKeys, at: now), at: now)
    }

    /// Runs an operator's pairing command. An error goes to the trace.
    mutating func pair(
        at now: Instant, _ change: (inout Node) throws(PairingError) -> [Action]
    ) -> [HostAction] {
        do throws(PairingError) {
            return execute(try change(&node), at: now)
        } catch {
            return [.trace("refused: \(error)")]
        }
    }

    /// Runs an operator's key command. An error goes to the trace.
    mutating func changeKeys(
        at now: Instant, _ change: (inout Node) throws(KeyRotationError) -> [Action]
    ) -> [HostAction] {
        do throws(KeyRotationError) {
            return execute(try change(&node), at: now)
        } catch {
            return [.trace("refused: \(error)")]
        }
    }
}
