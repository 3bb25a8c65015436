public import ClusterState
public import Publishing
public import Releases
public import Wire

/// The registers of a home's tokens and releases.
public struct SiteRegisters: Sendable {
    /// Why an update can't be stored.
    public enum Failure: Error, Hashable, Sendable {
        /// The register has changed since the update was planned.
        case outdated
        /// The home has the maximum number of hosted sites.
        case tooManySites
        /// A node's version has no hosted sites.
        case outdatedNode
        /// The home has the maximum number of shared records.
        case tooManyRecords
    }

    /// The registers by key.
    public private(set) var registers: [SyncKey: SyncRegister] = [:]
    /// The apps whose shared program this home has taken back, sorted.
    public private(set) var rejectedPrograms: [HostName] = []

    /// The maximum number of receipts. It leaves half of the shared records for other uses.
    private static let maxReceiptCount = SharedRecords.maxCount / 2
    /// A token's version below this counts writes, and is no time.
    private static let minTokenTime: UInt64 = 1 << 32

    /// Reads the registers from a node's state.
    public init(_ replication: SiteReplication) {
        for version in replication.siteVersions where !AppSite.unshared.contains(version.site) {
            registers[.site(version.site)] = SyncRegister(
                value: version.release.map { .release($0.unnumbered) },
                revision: Self.revision(version.number, isRemoved: version.release == nil),
                isChanging: version.isChanging, order: version.stamp, isEstimated: version.isEstimated)
        }
        for (slot, token, count) in replication.records.tokenSlots {
            guard let key = SyncKey.key(of: slot) else { continue }
            registers[key] = SyncRegister(
                value: token.map(SyncValue.token), revision: count, order: CausalStamp(HybridTime(milliseconds: count)),
                isEstimated: count < Self.minTokenTime)
        }
        for record in replication.records.values(of: ReceiptRecord.self).values {
            var register = registers[record.key] ?? SyncRegister()
            register.receipt = record.receipt
            if case .token(let token) = record.receipt.value {
                register.isRevoked = replication.records.isRevoked(token)
            }
            let isRejected = record.isRejected && register.revision <= record.receipt.revision
            // A rejected program counts as taken, so that the rollback stays in this home.
            if record.key.isSuperseded || isRejected { register.value = record.receipt.value }
            if isRejected, let host = record.key.host { rejectedPrograms.append(host) }
            registers[record.key] = register
        }
        rejectedPrograms.sort()
    }

    /// A removal keeps the number of the last release, and counts as the step after it.
    private static func revision(_ number: UInt64, isRemoved: Bool) -> UInt64 {
        number == 0 ? 0 : 2 * number + (isRemoved ? 1 : 0)
    }

    /// Whether a hosted site has come from another home.
    public static func isReceived(_ host: HostName, in records: SharedRecords) -> Bool {
        records[ReceiptRecord.recordKey(.hostedSite(host))]?.receipt.stamp.isShared == true
    }

    /// Stores an update of a token or a release with its receipt. A new release must be completely on this node's disk.
    /// - Parameter origin: What the list of releases shows as the release's origin, unless it names a commit.
    public static func store(
        _ update: SyncUpdate, origin: String, in replication: inout SiteReplication, at now: Instant
    ) throws(Failure) -> [SiteReplication.Action] {
        let current = SiteRegisters(replication)
        guard current.registers[update.key] ?? SyncRegister() == update.basis else { throw .outdated }
        let receiptCount = current.registers.values.count { $0.receipt != nil }
        guard update.basis.receipt != nil || receiptCount < maxReceiptCount,
            replication.records.count + 4 <= SharedRecords.maxCount
        else { throw .tooManyRecords }
        let revision = try revision(after: update, in: replication)
        var record = ReceiptRecord(update.key, update.receipt(revision: revision))
        if !update.changesValue, update.key.isSite, current.rejectedPrograms.contains(where: { $0 == update.key.host })
        {
            (record.isRejected, record.receipt.revision) = (true, update.basis.receipt?.revision ?? revision)
            record.receipt.localTime = nil
        }
        let companions = update.companions.map { ReceiptRecord($0.key, SyncReceipt($0.entry, of: $0.key, revision: 0)) }
        // The receipt goes first: a value without it would count as a change in this home.
        let actions = replication.updateRecords(at: now) { replica in
            for record in companions + [record] { replica.write(record, to: ReceiptRecord.recordKey(record.key)) }
            guard revision > update.basis.revision, let slot = update.key.tokenSlot else { return }
            let token: UploadToken? = if case .token(let token) = update.entry.value { token } else { nil }
            replica.store(token, in: slot, version: revision)
        }
        let stamp = update.localOrder
        guard update.changesValue else {
            guard update.key.isSite, !record.isRejected, let stamp else { return actions }
            return actions + replication.restamp(update.key.host, to: stamp, at: now)
        }
        guard let release = update.entry.value?.release else {
            return actions + (update.key.host.flatMap { replication.removeSite(of: $0, stamp: stamp, at: now) } ?? [])
        }
        var listed = PublishedRelease(
            release.edition, time: release.time, files: release.files, bytes: release.bytes,
            origin: SourceOrigin(release.origin) == nil ? origin : release.origin)
        (listed.site, listed.stamp) = (update.key.host, update.entry.order)
        if update.key.isSuperseded { return actions + replication.addSuperseded(listed, at: now) }
        guard listed.site != nil else { return actions + replication.publish(listed, stamp: stamp, at: now).actions }
        // Of two pending releases, the list keeps the one with the later time.
        for pending in replication.report.releases(of: listed.site) where pending.edition.number == 0 {
            if !pending.isDraft { listed.time = max(listed.time, pending.time + 1) }
        }
        return actions + replication.startRollout(listed, stamp: stamp, at: now)
    }

    /// Returns the revision that a register will have once the update is in force.
    private static func revision(after update: SyncUpdate, in replication: SiteReplication) throws(Failure) -> UInt64 {
        if update.key.isToken, let time = update.localOrder?.time { return time.milliseconds }
        guard update.changesValue, !update.key.isSuperseded else { return update.basis.revision }
        guard update.key.isSite else { return update.basis.revision + 1 }
        let next = replication.nextNumber(of: update.key.host)
        guard update.entry.value != nil else { return revision(next - 1, isRemoved: true) }
        if let host = update.key.host {
            let report = replication.report
            guard report.hasCapacity(for: host) else { throw .tooManySites }
            guard report.nodes.allSatisfy(\.supportsHostedSites) else { throw .outdatedNode }
        }
        return revision(next, isRemoved: false)
    }

    /// Keeps the rollback of a program in this home, if the program has come from another one. It may well work there.
    /// Call this directly before the rollback.
    /// - Parameter isRemoval: Whether the program is removed, because there is no earlier one.
    public static func reject(
        _ release: ReleaseID, of host: HostName, isRemoval: Bool, in replication: inout SiteReplication, at now: Instant
    ) -> [SiteReplication.Action] {
        let key = ReceiptRecord.recordKey(.hostedSite(host))
        guard var record = replication.records[key], record.receipt.value?.release?.edition.release == release,
            let register = SiteRegisters(replication).registers[record.key], register.matchesReceipt
        else { return [] }
        let next = replication.nextNumber(of: host)
        (record.isRejected, record.receipt.localTime) = (true, nil)
        record.receipt.revision = revision(isRemoval ? next - 1 : next, isRemoved: isRemoval)
        return replication.updateRecords(at: now) { [record] in $0.write(record, to: key) }
    }
}
