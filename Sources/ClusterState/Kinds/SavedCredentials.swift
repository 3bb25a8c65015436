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
        return saved.tokens.filter { records.isRevoked($0) && !superseded.contains($0.name) }.map(\.name)
    }

    /// Writes them to all nodes. Newer tokens, revocations, passwords of other roles and a newer certificate stay.
    /// - Returns: False if some didn't fit, because there are too many tokens or records.
    public func restore(
        into replica: inout RecordReplica, adminPassword: AdminPassword,
        using random: inout some RandomNumberGenerator
    ) -> Bool {
        replica.establishOrigin()
        var fits = restoreTokens(into: &replica)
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

    /// A token keeps its slot if that is free, because linked homes compare tokens by their slots.
    private func restoreTokens(into replica: inout RecordReplica) -> Bool {
        replica.mergeRevocations(of: saved)
        var current = replica.records.tokens
        var fits = true
        for (key, token) in saved.values(of: UploadToken.self).sorted(by: { $0.key.id < $1.key.id }) {
            guard !replica.records.isRevoked(token),
                !current.contains(where: { $0.digest == token.digest || $0.name == token.name })
            else { continue }
            let isFree = replica.records[key] == nil && current.count < UploadToken.slotCount
            if isFree ? replica.write(token, to: key) : replica.add(token) {
                current.append(token)
            } else {
                fits = false
            }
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
