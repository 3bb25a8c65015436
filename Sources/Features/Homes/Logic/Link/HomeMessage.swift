public import HomeRecords
public import Wire

/// A message on ``LinkChannel/homes``.
public enum HomeMessage: Hashable, Sendable {
    /// What a home tells a linked one, first and after each change.
    public struct Announcement: Hashable, Sendable {
        /// The list of homes, as far as the receiver may know it.
        public var list: HomeList
        /// The sender's public addresses, if it has looked them up.
        public var publicAddresses: [HomeAddress]
        /// The address from which the receiver has connected; nil if the sender has dialed.
        public var seenAddress: IPAddress?

        /// Creates an announcement.
        public init(list: HomeList, publicAddresses: [HomeAddress] = [], seenAddress: IPAddress? = nil) {
            (self.list, self.publicAddresses, self.seenAddress) = (list, publicAddresses, seenAddress)
        }
    }

    /// See ``Announcement``.
    case announcement(Announcement)
    /// The invited home asks to join.
    case join(publicKey: [UInt8], addresses: [HomeAddress])
    /// The inviter has stored the new home. The list has the entries of both.
    case admitted(HomeList)
    /// The inviter refuses.
    case refused(JoinRefusal)
    /// A message of a later version.
    case unknown

    /// Decodes a message. Trailing bytes come from a later version and are ignored.
    public init(decoding bytes: [UInt8]) throws(DecodeError) {
        var reader = ByteReader(bytes)
        switch try reader.readInteger(UInt8.self) {
        case 1:
            let (list, addresses) = (try reader.readHomeList(), try reader.readAddresses())
            let seen = try reader.readOptional { (reader) throws(DecodeError) in try reader.readSocketAddress().ip }
            self = .announcement(Announcement(list: list, publicAddresses: addresses, seenAddress: seen))
        case 2: self = .join(publicKey: try reader.readPublicKey(), addresses: try reader.readAddresses())
        case 3: self = .admitted(try reader.readHomeList())
        case 4: self = .refused(JoinRefusal(rawValue: try reader.readInteger()) ?? .unavailable)
        default: self = .unknown
        }
    }

    /// The bytes on the link.
    public var encoded: [UInt8] {
        var writer = ByteWriter()
        switch self {
        case .announcement(let announcement):
            writer.writeInteger(UInt8(1))
            writer.writeHomeList(announcement.list)
            writer.writeAddresses(announcement.publicAddresses)
            writer.writeOptional(announcement.seenAddress) { $0.writeSocketAddress(SocketAddress(ip: $1, port: 0)) }
        case .join(let publicKey, let addresses):
            writer.writeBytes([2] + publicKey)
            writer.writeAddresses(addresses)
        case .admitted(let list):
            writer.writeInteger(UInt8(3))
            writer.writeHomeList(list)
        case .refused(let refusal): writer.writeBytes([4, refusal.rawValue])
        case .unknown: writer.writeInteger(UInt8(0))
        }
        return writer.bytes
    }
}
