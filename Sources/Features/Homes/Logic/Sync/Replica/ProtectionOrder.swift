internal import HomeRecords

/// Orders updates so that private pages fail closed.
///
/// - A home takes a release only when it has all private paths, closed pages and changes of users that the sender has.
/// - A path becomes public only when the home serves the same releases as the sender.
///
/// So a home that has opened a path also has the releases of the home that decided it. If it then meets a new release
/// in a home where the path is private, that release was published without knowing of the decision, and the path
/// becomes private again.
struct ProtectionOrder {
    let replica: SyncReplica
    let incoming: [SyncKey: SyncEntry]

    /// Returns the plan with those of the updates that are safe now.
    func plan(_ updates: [SyncUpdate]) -> SyncPlan {
        var merged = replica.entries
        for update in updates { merged[update.key] = update.entry }
        let (before, after) = (replica.entries.privatePaths, merged.privatePaths)
        var plan = SyncPlan(updates: updates)
        // A user that was added meanwhile keeps a path private. Removing that user later must not open it.
        var restored = after.filter { merged[.area($0)]?.value == nil }
        let opened = before.subtracting(after)
        for (index, update) in updates.enumerated() {
            guard let path = update.key.protectedPath, opened.contains(path), update.changesValue else { continue }
            // Users may go at once if the path stays private without them.
            plan.updates[index].opensPages = update.key == .area(path) || replica.entries[.area(path)]?.value == nil
        }
        if !opened.isEmpty, !hasSameSites {
            plan.updates.removeAll(where: \.opensPages)
            plan.heldPaths = opened.sorted()
        }
        let hasRelease = updates.contains(where: Self.servesRelease)
        if hasRelease {
            plan.restoredPaths = incoming.privatePaths.subtracting(before).subtracting(after).sorted()
            restored.formUnion(plan.restoredPaths)
        }
        plan.updates.removeAll { update in restored.contains { update.key == .area($0) } }
        plan.updates += restored.sorted().map(restore)
        plan.isReleaseHeld = hasRelease && plan.updates.contains { $0.key.restrictsPages && $0.changesValue }
        if plan.isReleaseHeld { plan.updates.removeAll(where: Self.servesRelease) }
        // The sender lists its superseded release as closed only once it has taken the removal.
        if !incoming.privatePaths.isSubset(of: after) { plan.updates.removeAll(where: \.key.isSuperseded) }
        return plan
    }

    private static func servesRelease(_ update: SyncUpdate) -> Bool {
        update.key.isSite && update.changesValue && update.entry.value != nil
    }

    /// Whether both homes serve the same releases. A follower's own sites don't count.
    private var hasSameSites: Bool {
        Set(replica.entries.keys).union(incoming.keys).filter(\.isSite).allSatisfy { key in
            let (register, theirs) = (replica.registers[key] ?? SyncRegister(), incoming[key]?.value)
            guard !register.isChanging, !register.isIncomplete(key) else { return false }
            return register.value.fingerprint == theirs.fingerprint
                || theirs == nil && replica.entries[key]?.stamp.isShared != true
        }
    }

    /// Returns the update that makes a path private again. Its users stay removed.
    private func restore(_ path: String) -> SyncUpdate {
        let key = SyncKey.area(path)
        let (own, theirs) = (replica.entries[key]?.stamp ?? .unshared, incoming[key]?.stamp ?? .unshared)
        let merged = SyncStamp.unshared.including(own).including(theirs)
        // A follower can't write, so the path is private only there until another home restores it.
        let stamp = replica.isFollower ? merged : merged.advanced(in: replica.home)
        return SyncUpdate(key, SyncEntry(value: .privateArea, stamp: stamp), basis: replica.registers[key])
    }
}
