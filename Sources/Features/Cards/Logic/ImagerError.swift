/// Why one of Imager's files can't be used. It never quotes the file, which has secrets.
public struct ImagerError: Error, Hashable, Sendable, CustomStringConvertible {
    /// The reason, as a clause without a full stop.
    public let description: String

    /// Creates an error from its reason.
    public init(_ description: String) { self.description = description }
}
