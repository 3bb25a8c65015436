internal import HomeRecords
internal import Wire

/// What a home knows about the records of one name, and whether they are Bramble's to change.
struct NameState: Sendable {
    /// Why Bramble leaves a name alone.
    enum Conflict: Hashable, Sendable {
        /// Its owner record is from a Bramble that isn't linked, or is unreadable.
        case otherBramble
        /// It has several addresses of one version, and Bramble didn't write them.
        case severalAddresses
        /// The provider refuses a call, for this reason.
        case refused(String)
    }

    /// When something was read, and whether it may have changed since.
    struct Reading {
        var at: Instant?
        var isStale = true
        var refusal: String?

        func isDue(after interval: Duration, at now: Instant) -> Bool {
            isStale || at.map { $0.duration(to: now) >= interval } ?? true
        }
    }

    let name: String
    private(set) var texts: [String] = []
    private(set) var addresses: [IPAddress] = []
    private(set) var record: OwnerRecord?
    /// A checksum of `record` without its challenge.
    private(set) var revision: UInt64 = 0
    var textReading = Reading()
    var addressReading = Reading()
    /// Why the last write was refused.
    private(set) var writeRefusal: (reason: String, at: Instant)?
    /// The addresses that this worker has set up in Route 53's own failover.
    private(set) var route53Addresses: AddressPair?
    var hold = AddressHold()
    private var isUnreadable = false
    /// The addresses that any owner record lists.
    private var writtenAddresses: [IPAddress] = []

    init(_ name: String) { self.name = name }

    /// Whether Route 53's own failover decides about this name.
    var usesRoute53: Bool { record?.route53.isEmpty == false }

    /// Whether the records are known well enough to change them.
    var isCurrent: Bool { !textReading.isStale && !addressReading.isStale }

    /// Why the name is left alone, as far as it was read.
    func conflict(_ settings: FailoverSettings) -> Conflict? {
        if isUnreadable || record.map(settings.isForeign) == true { return .otherBramble }
        if let reason = textReading.refusal ?? (usesRoute53 ? nil : addressReading.refusal) { return .refused(reason) }
        guard addresses.count > 1, !usesRoute53 else { return nil }
        let hasSeveral = addresses.contains { address in
            settings.writes(address) && !writtenAddresses.contains(address)
                && addresses.count { $0.isIPv4 == address.isIPv4 } > 1
        }
        return hasSeveral ? .severalAddresses : nil
    }

    /// Whether the provider hasn't just refused a write.
    func mayWrite(at now: Instant) -> Bool {
        writeRefusal.map { $0.at.duration(to: now) >= FailoverTiming.conflictInterval } ?? true
    }

    /// The addresses that the name has once it points to `pair`. Of another version, only Bramble's own are removed.
    func addresses(pointingTo pair: AddressPair) -> [IPAddress] {
        pair.all + addresses.filter { !pair.hasVersion(of: $0) && !writtenAddresses.contains($0) }
    }

    /// Whether the address records are as `pair` says.
    func points(to pair: AddressPair) -> Bool {
        let wanted = addresses(pointingTo: pair)
        return wanted.count == addresses.count && wanted.allSatisfy(addresses.contains)
    }

    /// Returns the call that writes `record`, with its addresses if `includingAddresses`.
    func write(_ record: OwnerRecord, includingAddresses: Bool) -> ProviderCall {
        .write(
            name: name, texts: .init(old: texts, new: record.replacing(in: texts)),
            addresses: includingAddresses ? .init(old: addresses, new: addresses(pointingTo: record.addresses)) : nil)
    }

    /// Takes note of the result of a call about this name.
    mutating func apply(_ result: ProviderResult, of call: ProviderCall, at now: Instant) {
        let fresh = Reading(at: now, isStale: false)
        switch (call, result) {
        case (_, .texts(let new)):
            let term = record?.term
            setTexts(new)
            textReading = fresh
            if record?.term != term { addressReading.isStale = true }
        case (_, .addresses(let new)):
            // Another home has been able to write.
            if Set(new) != Set(addresses) { writeRefusal = nil }
            (addresses, addressReading) = (new, fresh)
        case (.write(_, let texts, let addresses), .done):
            writeRefusal = nil
            if let texts {
                setTexts(texts.new)
                textReading = fresh
            }
            if let addresses { (self.addresses, addressReading) = (addresses.new, fresh) }
        case (.updateRoute53(_, _, let addresses), .done): (route53Addresses, writeRefusal) = (addresses, nil)
        case (.readTexts, .refused(let reason)): textReading = Reading(at: now, isStale: false, refusal: reason)
        case (.readAddresses, .refused(let reason)): addressReading = Reading(at: now, isStale: false, refusal: reason)
        case (.readTexts, _), (.readAddresses, _), (.write, .throttled): break
        case (.write(_, let texts, let addresses), _):
            if case .refused(let reason) = result { writeRefusal = (reason, now) }
            if texts != nil { textReading.isStale = true }
            if addresses != nil { addressReading.isStale = true }
        case (.updateRoute53, _):
            if case .refused(let reason) = result { writeRefusal = (reason, now) }
            textReading.isStale = true
        }
    }

    private mutating func setTexts(_ new: [String]) {
        guard new != texts else { return }
        let own = new.filter(OwnerRecord.isBrambleText)
        let records = own.compactMap(OwnerRecord.init(text:))
        let term = record?.term
        (texts, isUnreadable) = (new, records.count < own.count)
        record = records.count > 1 ? OwnerRecord(among: own) : records.first
        writtenAddresses = records.flatMap(\.addresses.all)
        if record?.term != term { route53Addresses = nil }
        var unchallenged = record
        unchallenged?.challenge = nil
        revision = FNV1a.hash64((unchallenged?.text ?? "").utf8)
    }
}
