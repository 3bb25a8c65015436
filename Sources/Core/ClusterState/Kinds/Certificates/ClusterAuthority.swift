internal import Wire

/// The cluster's own certificate authority (CA), replicated so that a browser that trusts one node trusts all.
///
/// An isolated node may create a second CA. The older one must win, because users may already trust it. So the
/// record is rewritten whenever the CA passes an age threshold, which gives an older CA a higher record version.
struct ClusterAuthority: RecordValue {
    static let kind = "authority"
    static let isMultipart = false
    static let key = RecordKey<ClusterAuthority>("https")

    /// The number of age thresholds that the CA has passed.
    var age: UInt8 = 0
    /// The encoded CA with its private key.
    let secret: [UInt8]

    init(secret: [UInt8]) { self.secret = secret }

    init(from reader: inout ByteReader) throws(DecodeError) {
        age = try reader.readInteger()
        secret = Array(reader.readRemainingBytes())
    }

    func write(to writer: inout ByteWriter) {
        writer.writeInteger(age)
        writer.writeBytes(secret)
    }
}

extension SharedRecords {
    /// The cluster's encoded CA with its private key; nil if there is none yet.
    public var authority: [UInt8]? { self[ClusterAuthority.key]?.secret }
}

extension RecordReplica {
    /// Stores the cluster's CA, unless there already is one.
    public mutating func createAuthority(_ secret: [UInt8]) {
        if records.authority == nil { write(ClusterAuthority(secret: secret), to: ClusterAuthority.key) }
    }

    /// Raises the CA's recorded age by one step if it is below `limit`.
    public mutating func advanceAuthorityAge(limit: UInt8) {
        guard var authority = records[ClusterAuthority.key], authority.age < limit else { return }
        authority.age += 1
        write(authority, to: ClusterAuthority.key)
    }
}
