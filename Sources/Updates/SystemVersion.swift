/// The version of a card's system, as `image/version` prints it.
public struct SystemVersion: Hashable, Sendable {
    /// The text of the version.
    public let text: String
}
