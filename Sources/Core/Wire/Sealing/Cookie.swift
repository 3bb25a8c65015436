internal import Crypto

/// The token that a challenge carries and its response echoes.
///
/// A 16-byte HMAC that only this run of this node can produce. It is valid for one session at one address, for 10 to 20
/// seconds.
struct Cookie: Hashable, Sendable {
    static let byteCount = 16

    let bytes: [UInt8]

    init?(bytes: some Collection<UInt8>) {
        guard bytes.count == Self.byteCount else { return nil }
        self.bytes = Array(bytes)
    }

    fileprivate init(truncating code: some Sequence<UInt8>) { bytes = Array(code.prefix(Self.byteCount)) }
}

/// Generates and verifies cookies statelessly, so unknown peers and replays cost no memory.
struct CookieGenerator: Sendable {
    /// The length of an epoch. A cookie is valid in the epoch of its creation and in the next.
    static let epochDuration: Duration = .seconds(10)

    private let key: SymmetricKey

    init(secret: [UInt8]) { key = SymmetricKey(data: secret) }

    func makeCookie(for session: Session, at address: SocketAddress, now: Instant) -> Cookie {
        makeCookie(session, address, epoch: Self.epochNumber(now))
    }

    func isValid(_ cookie: Cookie, from session: Session, at address: SocketAddress, now: Instant) -> Bool {
        let epoch = Self.epochNumber(now)
        let current = Self.constantTimeEquals(cookie, self.makeCookie(session, address, epoch: epoch))
        let previous = Self.constantTimeEquals(cookie, self.makeCookie(session, address, epoch: epoch - 1))
        return current || previous
    }

    private func makeCookie(_ session: Session, _ address: SocketAddress, epoch: Int64) -> Cookie {
        var writer = ByteWriter(capacity: 80)
        writer.writeSession(session)
        writer.writeSocketAddress(address)
        writer.writeInteger(address.interface)
        writer.writeInteger(UInt64(bitPattern: epoch))
        return Cookie(truncating: HMAC<SHA256>.authenticationCode(for: writer.bytes, using: key))
    }

    private static func epochNumber(_ now: Instant) -> Int64 {
        let length = epochDuration.wholeNanoseconds
        let quotient = now.nanoseconds / length
        return now.nanoseconds % length < 0 ? quotient - 1 : quotient
    }

    /// Compares in constant time, so timing does not reveal where the cookies differ.
    private static func constantTimeEquals(_ left: Cookie, _ right: Cookie) -> Bool {
        zip(left.bytes, right.bytes).reduce(0) { $0 | ($1.0 ^ $1.1) } == 0
    }
}
