internal import Wire

/// A new node's claim that its button was pressed.
///
/// It is the last byte of a pairing announcement, which is padding to older versions: bit 0 is set for a press, and
/// bit 1 for `hasSite`. Like the rest of an announcement it is unauthenticated, so it admits nobody by itself.
struct ButtonMark: Hashable, Sendable {
    /// Whether the node has a site other than the packaged one.
    let hasSite: Bool

    init(hasSite: Bool) { self.hasSite = hasSite }

    /// Reads the mark of a valid announcement; nil if it has none.
    init?(inAnnouncement datagram: [UInt8]) {
        guard let flags = datagram.last, flags & 1 != 0 else { return nil }
        hasSite = flags & 2 != 0
    }

    /// Returns an encoded announcement with this mark.
    func added(to datagram: [UInt8]) -> [UInt8] { datagram.dropLast() + [hasSite ? 3 : 1] }
}
