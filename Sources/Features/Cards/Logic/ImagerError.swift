/// Why one of Imager's files can't be used. It never quotes the file, which has secrets.
struct ImagerError: Error, Hashable, Sendable, CustomStringConvertible {
    /// The reason, as a clause without a full stop.
    let description: String

    /// Creates an error from its reason.
    init(_ description: String) { self.description = description }
}
