internal import Wire

/// The tokens, passwords and certificates among the records of a backup.
public struct SavedCredentials: Sendable {
    /// What happens to the admin password of a cluster that has one.
    public enum AdminPassword: Hashable, Sendable {
        /// It stays.
        case kept
        /// It is replaced, which ends its sessions.
        case replaced
        /// It is replaced, and its sessions stay valid.
        case replacedKeepingSessions
    }

    private let saved: SharedRecords

    /// Reads the records of a backup.
    public init(_ saved: SharedRecords) { self.saved = saved }

    /// Returns the names of the saved tokens that aren't restored, because another token has that name now.
    public func supersededTokens(in records: SharedRecords) -> [String] {
        let current = records.tokens
        return saved.tokens.filter { token in
            !current.contains { $0.digest == token.digest } && current.contains { $0.name == token.name }
        }.map(\.name)
    }

    /// Returns the names of the saved tokens that aren't restored, because they have been revoked since.
    public func revokedTokens(in records: SharedRecords) -> [String] {
        let superseded = supersededTokens(in: records)
        return saved.tokens.filter { isRevoked($0, in: records) && !superseded.contains($0.name) }.map(\.name)
    }

    /// Returns the names of the saved tokens that a restore would make valid.
    public func missingTokens(in records: SharedRecords) -> [String] {
        let names = records.tokens.map(\.name)
        return saved.tokens.filter { !isRevoked($0, in: records) && !names.contains($0.name) }.map(\.name)
    }

    /// Older versions list no revocations, but have written the token's slot again.
    private func isRevoked(_ token: UploadToken, in records: SharedRecords) -> Bool {
        let own = saved.tokenSlots.first { $0.token == token }
        return records.isRevoked(token)
            || !records.tokens.contains(token)
                && records.tokenSlots.contains { $0.slot == own?.slot && $0.version > own?.version ?? 0 }
    }

    /// Writes them to all nodes. Newer tokens, revocations, passwords of other roles and a newer certificate stay.
    /// - Returns: False if some didn't fit, because there are too many tokens or records.
    public func restore(
        into replica: inout RecordReplica, adminPassword: AdminPassword, withTokens: Bool = true,
        using random: inout some RandomNumberGenerator
    ) -> Bool {
        replica.establishOrigin()
        replica.mergeRevocations(of: saved)
        var fits = !withTokens || restoreTokens(into: &replica)
        for role in DashboardRole.allCases {
            let current = replica.records.password(role)
            guard let hash = saved.password(role)?.hash, hash != current?.hash else { continue }
            // A new session key, because sessions that were signed out since the backup must not come back.
            var password = DashboardPassword(hash: hash, using: &random)
            if role == .admin, let current {
                if adminPassword == .kept { continue }
                if adminPassword == .replacedKeepingSessions { password.sessionKey = current.sessionKey }
            }
            fits = replica.setPassword(password, for: role, source: .owner) && fits
        }
        restoreAuthority(into: &replica)
        return restoreIssuance(into: &replica) && fits
    }

    /// A token keeps its slot and its version if the slot is unused, so that later writes of the slot win over it.
    private func restoreTokens(into replica: inout RecordReplica) -> Bool {
        var current = replica.records.tokens
        var fits = true
        for case (let slot, let token?, let version) in saved.tokenSlots {
            guard !isRevoked(token, in: replica.records),
                !current.contains(where: { $0.digest == token.digest || $0.name == token.name })
            else { continue }
            if replica.records.version(of: slot.key.name) == nil, replica.records.tokens.count < UploadToken.slotCount {
                replica.store(token, in: slot, version: version)
            }
            fits = (replica.records[slot.key] == token || replica.add(token)) && fits
            current.append(token)
        }
        return fits
    }

    /// The version counts the CA's age, so the record also wins over a CA that another node is creating right now.
    private func restoreAuthority(into replica: inout RecordReplica) {
        let name = ClusterAuthority.key.name
        guard let authority = saved.authority, authority != replica.records.authority else { return }
        let count = max(saved.version(of: name)?.count ?? 0, replica.records.version(of: name)?.count ?? 0) + 1
        guard let record = SharedRecord(name, .init(count: count, node: replica.node), saved[name]) else { return }
        _ = replica.insert(record)
    }

    private func restoreIssuance(into replica: inout RecordReplica) -> Bool {
        let (old, current) = (saved.issuance, replica.records.issuance)
        if current.account == nil, let account = old.account { replica.write(account, to: .acmeAccount) }
        guard let issued = old.issued else { return true }
        if let present = current.issued,
            present.spec != issued.spec || present.validity.upperBound >= issued.validity.upperBound
        {
            return true
        }
        replica.write(old.previous, to: .acmePreviousCertificate)
        replica.write(old.history, to: .acmeHistory)
        return replica.write(issued, to: .acmeCertificate)
    }
}
