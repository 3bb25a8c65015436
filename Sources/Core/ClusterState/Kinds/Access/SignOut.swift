internal import Wire

/// A dashboard session that was ended before it expired. The record's ID is that of the session.
struct SignOut: RecordValue {
    static let kind = "sign-out"
    static let isMultipart = false
    /// The maximum number of records for one role.
    static let maxCount = 100

    let role: DashboardRole
    /// When the session expires by the session clock, and this record can go.
    let expiryHour: UInt64

    init(role: DashboardRole, expiryHour: UInt64) { (self.role, self.expiryHour) = (role, expiryHour) }

    init(from reader: inout ByteReader) throws(DecodeError) {
        guard let role = DashboardRole(rawValue: try reader.readString()) else { throw .badValue }
        self.init(role: role, expiryHour: try reader.readInteger())
    }

    func write(to writer: inout ByteWriter) {
        writer.writeString(role.rawValue)
        writer.writeInteger(expiryHour)
    }

    static func key(_ session: UInt64) -> RecordKey<SignOut> { RecordKey(String(session, radix: 16)) }
}

extension SharedRecords {
    /// Whether the session with this ID was signed out.
    public func isSignedOut(_ session: UInt64) -> Bool { self[SignOut.key(session)] != nil }
}

extension RecordReplica {
    /// Ends a session on every node. If too many have been ended, this ends all sessions of the role instead.
    /// - Returns: False if there are too many records.
    public mutating func signOut(_ session: UInt64, role: DashboardRole, expiryHour: UInt64) -> Bool {
        guard records.values(of: SignOut.self).values.count(where: { $0.role == role }) >= SignOut.maxCount else {
            return write(SignOut(role: role, expiryHour: expiryHour), to: SignOut.key(session))
        }
        let generation = records.sessionGeneration(role) + 1
        raise(.generation(role), to: generation)
        guard records.sessionGeneration(role) == generation else { return false }
        removeSignOuts { $0.role == role }
        return true
    }

    mutating func removeSignOuts(where isObsolete: (SignOut) -> Bool) {
        let keys = records.values(of: SignOut.self).filter { isObsolete($0.value) }.keys
        for key in keys.sorted(by: { $0.id < $1.id }) { write(nil, to: key) }
    }
}
