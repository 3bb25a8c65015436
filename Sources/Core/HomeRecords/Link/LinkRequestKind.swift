/// What a request to another home asks for. The numbers are part of the protocol.
public struct LinkRequestKind: RawRepresentable, Hashable, Sendable {
    /// The number on the wire.
    public let rawValue: UInt8

    /// Creates a kind.
    public init(rawValue: UInt8) { self.rawValue = rawValue }

    /// Probe the asking home as a visitor would.
    public static let probe = Self(rawValue: 1)
    /// Help with a certificate.
    public static let certificate = Self(rawValue: 2)
    /// Exchange the state of DNS failover.
    public static let dns = Self(rawValue: 3)
    /// Execute a control request of a job that this home runs for all.
    public static let job = Self(rawValue: 4)
}
