/// The metadata that a member publishes about itself. Every record about the member carries it.
public struct MemberInfo: Sendable, Hashable {
    /// The display name, at most 63 bytes of UTF-8 on the wire.
    public var name: String
    /// The port that the member's web server listens on.
    public var httpPort: UInt16
    /// The first eight bytes of the ID of the release that the member serves; 0 for none.
    public var release: UInt64
    /// Bits 0 and 1 are `isServing` and `isDraining`, bits 2 to 7 the `versions`, bits 8 to 15 the `priority`.
    public var flags: UInt16
    /// The state of the member's cluster keys; nil if its version does not support key rotation.
    public var keys: MemberKeyState?
    /// Bit 0 is `answersTCPProbes`, bit 1 `isForgotten`, bit 2 `replicatesSite`, bit 3 `cannotFetchReleases`, bit 4
    /// `readsAppDrainRecords`, bit 5 `sharesSettings`, bit 6 `canBeWorker`, bit 7 `sendsAlerts`. Nil if no bit is
    /// set, as in records from older versions.
    var extendedFlags: UInt8?
    /// A hash of the member's password-protected paths and their users, equal on nodes with the same settings. Both 0
    /// and nil mean none. Any field added after it requires it to be present.
    public var protectedPathsHash: UInt32?
    /// Bit 0 is `runsJobs`, bit 1 `readsClientState`, bit 2 `isOnWiFi`, bit 3 `readsAgreements`, bit 6
    /// `reportsMedium`, bit 7 `keepsPagesClosed`. Nil in records from older versions.
    var capabilities: UInt8?
    /// Fields from a newer version, forwarded unchanged.
    var unknownFields: [UInt8] = []

    /// Creates a member's metadata.
    public init(
        name: String, httpPort: UInt16 = 0, isServing: Bool = false, isDraining: Bool = false, release: UInt64 = 0,
        flags: UInt16 = 0
    ) {
        self.name = name
        self.httpPort = httpPort
        self.release = release
        self.flags = flags
        if isServing { self.isServing = true }
        if isDraining { self.isDraining = true }
    }

    /// Whether the member can serve the site.
    public var isServing: Bool {
        get { flags & 1 != 0 }
        set { flags = newValue ? flags | 1 : flags & ~1 }
    }

    /// Whether an operator has taken the member out of service.
    public var isDraining: Bool {
        get { flags & 2 != 0 }
        set { flags = newValue ? flags | 2 : flags & ~2 }
    }

    /// The member's current VRRP priority (RFC 9568 §5.2.4); the default of 100 if it reports none.
    public var priority: UInt8 {
        get { flags >> 8 == 0 ? 100 : UInt8(flags >> 8) }
        set { flags = flags & 0xFF | UInt16(newValue) << 8 }
    }

    /// The membership protocol versions that the member supports, within 1 to 15.
    ///
    /// Bits 2 to 4 hold the lowest version minus 1, bits 5 to 7 the number of further versions. All zeros mean version
    /// 1 only.
    public var versions: ClosedRange<UInt8> {
        get {
            let lowest = 1 + UInt8(truncatingIfNeeded: flags >> 2) & 7
            return lowest...lowest + UInt8(truncatingIfNeeded: flags >> 5) & 7
        }
        set {
            let lowest = min(max(newValue.lowerBound, 1), 8)
            let additionalCount = min(max(newValue.upperBound, lowest) - lowest, 7)
            flags = flags & 0xFF03 | UInt16(lowest - 1) << 2 | UInt16(additionalCount) << 5
        }
    }

    /// Whether the member's daemon answers liveness probes on its TCP port. Older versions never do, so their silence
    /// means nothing.
    public var answersTCPProbes: Bool {
        get { contains(extendedFlag: 1) }
        set { set(extendedFlag: 1, newValue) }
    }

    /// Whether the member was removed from the cluster, by an operator or because another node replaced it. Peers set
    /// this once the member is gone; a newer record from the member itself clears it.
    public internal(set) var isForgotten: Bool {
        get { contains(extendedFlag: 2) }
        set { set(extendedFlag: 2, newValue) }
    }

    /// Whether the member serves the cluster's release, and lets other nodes download it. Older versions serve only a
    /// local folder.
    public var replicatesSite: Bool {
        get { contains(extendedFlag: 4) }
        set { set(extendedFlag: 4, newValue) }
    }

    /// Whether the member cannot connect to any other node to download the next release.
    public var cannotFetchReleases: Bool {
        get { contains(extendedFlag: 8) }
        set { set(extendedFlag: 8, newValue) }
    }

    /// Whether the member applies the app drains in the shared records. Older versions need a direct command.
    public var readsAppDrainRecords: Bool {
        get { contains(extendedFlag: 16) }
        set { set(extendedFlag: 16, newValue) }
    }

    /// Whether the member has the cluster's settings. Older versions only read their own file.
    public var sharesSettings: Bool {
        get { contains(extendedFlag: 32) }
        set { set(extendedFlag: 32, newValue) }
    }

    /// Whether the member can do its home's outside work: links to other homes, DNS and probes. Older versions can't.
    public var canBeWorker: Bool {
        get { contains(extendedFlag: 64) }
        set { set(extendedFlag: 64, newValue) }
    }

    /// Whether the member can send alerts. Older versions can't, even as the worker.
    public var sendsAlerts: Bool {
        get { contains(extendedFlag: 128) }
        set { set(extendedFlag: 128, newValue) }
    }

    /// Whether the member keeps once-private pages of a release closed. Set it after `protectedPathsHash`.
    public var keepsPagesClosed: Bool {
        get { (capabilities ?? 0) & 128 != 0 }
        set { set(capability: 128, newValue) }
    }

    /// Whether the member can run jobs, such as sources, mirrors and backups. Set it after `protectedPathsHash`.
    public var runsJobs: Bool {
        get { (capabilities ?? 0) & 1 != 0 }
        set { set(capability: 1, newValue) }
    }

    /// Whether the member keeps its peers' connection lists and TLS ticket keys. Set it after `protectedPathsHash`.
    public var readsClientState: Bool {
        get { (capabilities ?? 0) & 2 != 0 }
        set { set(capability: 2, newValue) }
    }

    /// Whether the member accepts a collector's agreement in place of each peer's summary.
    /// Set it after `protectedPathsHash`.
    public var readsAgreements: Bool {
        get { (capabilities ?? 0) & 8 != 0 }
        set { set(capability: 8, newValue) }
    }

    /// Whether the member would hold the floating addresses on a wireless interface. False for older versions, which
    /// don't say. Set it after `protectedPathsHash`.
    public var isOnWiFi: Bool {
        get { (capabilities ?? 0) & 4 != 0 }
        set { set(capability: 4, newValue) }
    }

    /// Whether the member's version sets and respects `isOnWiFi`. Set it after `protectedPathsHash`.
    public var reportsMedium: Bool {
        get { (capabilities ?? 0) & 64 != 0 }
        set { set(capability: 64, newValue) }
    }

    private mutating func set(capability: UInt8, _ isSet: Bool) {
        capabilities = (capabilities ?? 0) & ~capability | (isSet ? capability : 0)
        protectedPathsHash = protectedPathsHash ?? 0
    }

    private func contains(extendedFlag: UInt8) -> Bool { (extendedFlags ?? 0) & extendedFlag != 0 }

    private mutating func set(extendedFlag: UInt8, _ isSet: Bool) {
        let others = (extendedFlags ?? 0) & ~extendedFlag
        let all = isSet ? others | extendedFlag : others
        extendedFlags = all == 0 ? nil : all
    }

    /// The name as sent: truncated to 63 bytes at a character boundary.
    var wireName: String {
        var truncated = name[...]
        while truncated.utf8.count > 63 { truncated = truncated.dropLast() }
        return String(truncated)
    }
}
