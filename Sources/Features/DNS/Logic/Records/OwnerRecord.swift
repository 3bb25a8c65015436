public import HomeRecords
internal import Wire

/// The TXT value that says which home a name points to. The homes change it by compare-and-swap, which makes the DNS
/// provider their witness.
///
/// It is a list of `key=value` fields, such as `bramble=1 owner=00000000000000a1 term=3 ttl=60 at=192.0.2.7 why=first`.
/// Unknown keys are ignored.
public struct OwnerRecord: Hashable, Sendable {
    /// Why the owner has the name.
    public enum Reason: String, Hashable, Sendable {
        /// No home had it before.
        case first
        /// The previous owner left a challenge unanswered.
        case failover
        /// The previous owner gave it to a preferred home.
        case failback
        /// The previous owner was removed from the homes.
        case removal
        /// A command gave it to the owner.
        case command
    }

    /// A standby's statement that it can't reach the owner. The owner answers by deleting it.
    struct Challenge: Hashable, Sendable {
        /// The standby.
        let home: HomeID
        /// Tells this challenge from earlier ones.
        let nonce: UInt32
        /// Where the owner can probe the standby.
        let address: IPAddress
    }

    /// A home in Route 53's own failover.
    public struct Route53Member: Hashable, Sendable {
        /// The home.
        public let home: HomeID
        /// The addresses for its record sets.
        public internal(set) var addresses: AddressPair

        /// Creates a member.
        public init(_ home: HomeID, addresses: AddressPair) { (self.home, self.addresses) = (home, addresses) }
    }

    /// The max size of the text, in bytes.
    public static let maxSize = 2000
    private static let prefix = "bramble="

    /// The home that the name points to.
    public internal(set) var owner: HomeID
    /// Grows with each change of the owner, the addresses or the TTL. A name never goes back to a lower term.
    public internal(set) var term: UInt32
    /// The TTL that was asked for, in seconds. The provider may have raised it.
    public internal(set) var ttl: UInt32
    /// The addresses that Bramble has written to the name.
    public internal(set) var addresses: AddressPair
    /// Why the owner has the name.
    public internal(set) var reason: Reason
    /// The owner before this one.
    public internal(set) var previous: HomeID?
    /// The homes that another home has reached from outside. Only they may take the name over.
    public var reachable: [HomeID] = []
    /// The challenge that the owner hasn't answered.
    var challenge: Challenge?
    /// The primary and the secondary home if Route 53's own failover decides; else empty.
    public var route53: [Route53Member] = []

    /// Creates a record that follows `old`.
    public init(owner: HomeID, addresses: AddressPair, ttl: UInt32, reason: Reason, after old: OwnerRecord? = nil) {
        (self.owner, self.addresses, self.ttl, self.reason) = (owner, addresses, ttl, reason)
        (term, previous, reachable) = (old?.nextTerm ?? 1, old?.owner, old?.reachable ?? [])
    }

    var nextTerm: UInt32 { min(term, .max - 1) + 1 }

    /// The name of the TXT record for `name`.
    public static func recordName(for name: String) -> String {
        name.hasPrefix("*.") ? "_bramble-wildcard" + name.dropFirst() : "_bramble." + name
    }

    /// Whether some version of Bramble has written a TXT value.
    public static func isBrambleText(_ text: String) -> Bool { text.utf8.starts(with: prefix.utf8) }

    /// Returns the TXT values with this record in place of Bramble's. All others stay.
    public func replacing(in texts: [String]) -> [String] { texts.filter { !Self.isBrambleText($0) } + [text] }

    /// The record in force among the TXT values of a name. Only a provider without a true compare-and-swap can have
    /// several; all homes then pick the same one.
    public init?(among texts: [String]) {
        let records = texts.sorted().compactMap(OwnerRecord.init(text:))
        guard let newest = records.max(by: { $0.term < $1.term }) else { return nil }
        self = newest
    }

    /// The TXT value.
    public var text: String {
        func list(_ parts: [String]) -> String? { parts.isEmpty ? nil : parts.joined(separator: ",") }
        let members = route53.map { list(["\($0.home)"] + $0.addresses.all.map(\.description)) }
        let fields: [(String, String?)] = [
            ("owner", "\(owner)"), ("term", "\(term)"), ("ttl", "\(ttl)"),
            ("at", list(addresses.all.map(\.description))), ("why", reason.rawValue), ("from", previous?.description),
            ("reachable", list(reachable.map(\.description))),
            ("challenge", challenge.map { "\($0.home),\($0.nonce),\($0.address)" }),
            ("primary", members.first ?? nil), ("secondary", members.dropFirst().first ?? nil),
        ]
        return ([Self.prefix + "1"] + fields.compactMap { key, value in value.map { "\(key)=\($0)" } })
            .joined(separator: " ")
    }

    /// Parses a TXT value; nil if it is malformed, or has another format version.
    public init?(text: String) {
        guard text.utf8.count <= Self.maxSize, text.utf8.starts(with: (Self.prefix + "1 ").utf8),
            let record = try? Self.parse(Fields(text))
        else { return nil }
        self = record
    }

    private static func parse(_ fields: Fields) throws(DecodeError) -> OwnerRecord {
        var record = OwnerRecord(
            owner: try Fields.home(fields["owner"].first), addresses: try Fields.addresses(fields["at"]),
            ttl: try Fields.number(fields["ttl"].first),
            reason: fields["why"].first.flatMap(Reason.init(rawValue:)) ?? .first)
        record.term = try Fields.number(fields["term"].first)
        record.previous = try fields["from"].first.map(Fields.home)
        record.reachable = try fields["reachable"].prefix(HomeList.maxCount).map(Fields.home)
        let challenge = fields["challenge"]
        if !challenge.isEmpty {
            guard challenge.count >= 3, let address = IPAddress(challenge[2]) else { throw .badValue }
            record.challenge = Challenge(
                home: try Fields.home(challenge[0]), nonce: try Fields.number(challenge[1]), address: address)
        }
        for parts in [fields["primary"], fields["secondary"]].prefix(while: { !$0.isEmpty }) {
            let addresses = try Fields.addresses(Array(parts.dropFirst()))
            record.route53.append(Route53Member(try Fields.home(parts.first), addresses: addresses))
        }
        return record
    }

    /// The fields of a text, each split at its commas.
    private struct Fields {
        private var values: [String: [String]] = [:]

        init(_ text: String) {
            for field in text.utf8.split(separator: UInt8(ascii: " ")) {
                let key = field.prefix { $0 != UInt8(ascii: "=") }
                values[String(decoding: key, as: UTF8.self)] = field.dropFirst(key.count + 1)
                    .split(separator: UInt8(ascii: ",")).map { String(decoding: $0, as: UTF8.self) }
            }
        }

        subscript(key: String) -> [String] { values[key] ?? [] }

        static func home(_ text: String?) throws(DecodeError) -> HomeID {
            guard let text, text.utf8.count == 16, let value = UInt64(text, radix: 16) else { throw .badValue }
            return HomeID(value)
        }

        static func number(_ text: String?) throws(DecodeError) -> UInt32 {
            guard let text, let value = UInt32(text) else { throw .badValue }
            return value
        }

        static func addresses(_ texts: [String]) throws(DecodeError) -> AddressPair {
            let addresses = texts.compactMap { IPAddress($0) }
            guard addresses.count == texts.count else { throw .badValue }
            return AddressPair(addresses)
        }
    }
}
