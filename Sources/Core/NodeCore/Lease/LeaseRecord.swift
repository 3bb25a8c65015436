public import DHCP
public import Wire

/// The replicated record of the cluster's DHCP lease.
///
/// Every node has a copy in memory and on disk. When two copies differ, all nodes agree on which supersedes the other.
public struct LeaseRecord: Hashable, Sendable {
    /// Incremented by the node that learns something new from a server.
    public var version: UInt64
    /// The cluster's DHCP client identity. It survives key rotation.
    public var identity: LANIdentity
    /// The lease, timed by this node's clock. Nil if the server revoked it or never granted one.
    public var lease: DHCPLease?
    /// Whether the record reflects a server response that is still valid. False after loading from disk or after
    /// expiry: the address may then be requested again, but not used.
    public var isLive: Bool
    /// Whether the address is at the identity's MAC address by default. False for leases begun by earlier versions.
    public var prefersLeaseMAC = false
    /// Whether a node on Wi-Fi got the last response, so that the server may have that node's MAC address. Not stored.
    var isFromWiFi = false

    /// Creates a record.
    public init(version: UInt64, identity: LANIdentity, lease: DHCPLease?, isLive: Bool) {
        self.version = version
        self.identity = identity
        self.lease = lease
        self.isLive = isLive
    }

    /// Creates the record of a new cluster.
    init(identity: LANIdentity) {
        self.init(version: 0, identity: identity, lease: nil, isLive: false)
        prefersLeaseMAC = true
    }

    /// Restores `prefersLeaseMAC` in a received record, because earlier versions drop it. A blank node's default
    /// doesn't apply to the lease of the cluster that it joins.
    mutating func inheritPreference(from local: LeaseRecord) {
        if local.prefersLeaseMAC, identity == local.identity, isBlank || !local.isBlank { prefersLeaseMAC = true }
    }

    private var isBlank: Bool { lease == nil && !isLive }

    /// The lease, if it may be used.
    var liveLease: DHCPLease? { isLive ? lease : nil }

    /// Whether this record wins over `other`: a live record first, then the higher version, then a deterministic
    /// tie-break.
    func supersedes(_ other: LeaseRecord) -> Bool {
        if isLive != other.isLive { return isLive }
        if version != other.version { return version > other.version }
        if (lease == nil) != (other.lease == nil) { return lease != nil }
        return other.sortKey.lexicographicallyPrecedes(sortKey)
    }

    /// Whether both records have the same client identity, leased address, server and `prefersLeaseMAC`.
    ///
    /// A change to any other field, as in a renewal, does not cause a write to disk.
    func hasSameContent(as other: LeaseRecord) -> Bool { sortKey == other.sortKey }

    private var sortKey: [UInt8] {
        var writer = ByteWriter()
        writer.writeBytes(identity.seed)
        writer.writeInteger(lease?.address ?? 0)
        writer.writeInteger(lease?.server ?? 0)
        writer.writeBytes(lease?.serverHardwareAddress ?? [])
        writer.writeInteger(UInt8(prefersLeaseMAC ? 1 : 0))
        return writer.bytes
    }
}

extension LeaseRecord {
    /// Parses the format that `text` writes; nil if it is malformed.
    ///
    /// The result is never live: the clock stops while the machine is off, so the lease may have expired.
    public init?(text: String) {
        var values: [Substring: Substring] = [:]
        for line in text.split(separator: "\n") {
            let words = line.split(separator: " ", maxSplits: 1)
            if words.count == 2 { values[words[0]] = words[1] }
        }
        guard let version = values["version"].flatMap({ UInt64($0) }),
            let seed = values["identity"].flatMap(Self.decodeHex), let identity = LANIdentity(seed: seed)
        else { return nil }
        self.init(version: version, identity: identity, lease: nil, isLive: false)
        prefersLeaseMAC = values["mac"] == "lease"
        func address(_ key: Substring) -> UInt32? {
            guard let text = values[key], case .v4(let number) = IPAddress(String(text)) else { return nil }
            return number
        }
        guard let leased = address("address"), let server = address("server") else { return }
        lease = DHCPLease(
            address: leased, prefix: nil, router: address("router"), server: server,
            serverHardwareAddress: values["hardware"].flatMap(Self.decodeHex) ?? [], duration: .zero,
            renewalTime: .zero,
            rebindingTime: .zero, obtainedAt: .zero)
    }

    /// The file format of the record, one line per value.
    public var text: String {
        var lines = ["version \(version)", "identity \(Self.hexadecimal(identity.seed))"]
        if let lease {
            lines += ["address \(IPAddress.v4(lease.address))", "server \(IPAddress.v4(lease.server))"]
            if let router = lease.router { lines.append("router \(IPAddress.v4(router))") }
            if !lease.serverHardwareAddress.isEmpty {
                lines.append("hardware \(Self.hexadecimal(lease.serverHardwareAddress))")
            }
        }
        if prefersLeaseMAC { lines.append("mac lease") }
        return lines.map { $0 + "\n" }.joined()
    }

    private static func hexadecimal(_ bytes: [UInt8]) -> String {
        bytes.map(\.hexadecimal).joined()
    }

    /// Decodes lowercase hexadecimal text; nil if it is malformed.
    private static func decodeHex(_ text: Substring) -> [UInt8]? {
        let digits = Array(text.utf8)
        guard digits.count.isMultiple(of: 2) else { return nil }
        var bytes: [UInt8] = []
        for index in stride(from: 0, to: digits.count, by: 2) {
            guard let high = hexDigitValue(digits[index]), let low = hexDigitValue(digits[index + 1]) else {
                return nil
            }
            bytes.append(high << 4 | low)
        }
        return bytes
    }

    /// Returns the value of a lowercase hexadecimal ASCII digit; nil for any other byte.
    private static func hexDigitValue(_ character: UInt8) -> UInt8? {
        switch character {
        case 48...57: character - 48
        case 97...102: character - 87
        default: nil
        }
    }
}
