/// A value whose type only a feature knows. Unlike `AnyHashable`, it is `Sendable`.
public struct AnyValue: Hashable, Sendable {
    /// The wrapped value.
    public let base: any Hashable & Sendable

    /// Wraps a value.
    public init(_ base: some Hashable & Sendable) { self.base = base }

    /// Whether both have the same type and are equal.
    public static func == (left: Self, right: Self) -> Bool { left.base.equals(right.base) }

    /// Hashes the wrapped value.
    public func hash(into hasher: inout Hasher) { base.hash(into: &hasher) }
}

extension Equatable {
    fileprivate func equals(_ other: Any) -> Bool { self == other as? Self }
}
