internal import ClusterState
internal import HomeRecords
internal import Wire

/// What a home tells the others about its certificate. They keep it in a shared record, for `status` on every node.
struct HomeCertificate: RecordValue {
    /// The first word of the records' names.
    static let kind = "acme"
    /// The value fits into one record.
    static let isMultipart = false
    private static let maxProblemLength = 700

    /// Whether the home's settings ask for a certificate that browsers trust.
    let isConfigured: Bool
    /// Whether the home is about to order a certificate, and its last attempt hasn't failed.
    let isOrdering: Bool
    /// When the certificate expires, in seconds since 1970; nil if there is none.
    let expires: Int64?
    /// The home's own warning, as printable ASCII; empty if all is well.
    let problem: String

    /// Creates a report.
    init(isConfigured: Bool, isOrdering: Bool = false, expires: Int64? = nil, problem: String = "") {
        (self.isConfigured, self.isOrdering, self.expires) = (isConfigured, isOrdering, expires)
        let printable = problem.utf8.prefix(Self.maxProblemLength).map { (0x20..<0x7F).contains($0) ? $0 : 0x3F }
        self.problem = String(decoding: printable, as: UTF8.self)
    }

    /// The key for the last report of a home.
    static func key(for home: HomeID) -> RecordKey<Self> { RecordKey("home-\(home)") }

    /// The warning about the home `name`; nil if its visitors get as good a certificate as those of this home.
    /// - Parameter time: Seconds since 1970; nil if the clock isn't set.
    func warning(about name: String, own: HomeCertificate, at time: Int64?) -> String? {
        guard isConfigured else {
            guard own.isConfigured else { return nil }
            return "\"\(name)\" has no certificate that browsers trust, because its settings ask for none. "
                + "A certificate of your own stays in its home: run `sudo bramble certificate set` there, too."
        }
        if !problem.isEmpty { return "\"\(name)\" says: \(problem)" }
        guard let expires, let time, expires <= time else { return nil }
        return
            "The last certificate that \"\(name)\" reported has expired. A home renews its own while it runs "
            + "and can reach the Internet. `sudo bramble home list` shows whether it can be reached."
    }

    /// Decodes a report.
    init(from reader: inout ByteReader) throws(DecodeError) {
        let flags = try reader.readInteger(UInt8.self)
        let expires = Int64(bitPattern: try reader.readInteger())
        let length = try reader.readInteger(UInt16.self)
        self.init(
            isConfigured: flags & 1 != 0, isOrdering: flags & 2 != 0, expires: flags & 4 != 0 ? expires : nil,
            problem: String(decoding: try reader.readBytes(Int(length)), as: UTF8.self))
    }

    /// Encodes the report.
    func write(to writer: inout ByteWriter) {
        var flags: UInt8 = isConfigured ? 1 : 0
        if isOrdering { flags |= 2 }
        if expires != nil { flags |= 4 }
        writer.writeInteger(flags)
        writer.writeInteger(UInt64(bitPattern: expires ?? 0))
        writer.writeInteger(UInt16(problem.utf8.count))
        writer.writeBytes(problem.utf8)
    }
}
