/// Why the storage helper didn't execute a request.
public struct StorageError: Error, Hashable, Sendable, CustomStringConvertible {
    /// What kind of failure it is.
    public enum Kind: String, Sendable {
        /// No helper is configured, because the daemon wasn't started by `bramble.service`.
        case noHelper = "no-helper"
        /// This node has no such state folder, stick, folder or file.
        case missing
        /// The medium has no room left.
        case full
        /// Any other failure.
        case failed
    }

    /// What kind of failure it is.
    public let kind: Kind
    /// The reason in printable ASCII, as a clause without a final period.
    public let description: String

    /// Creates an error.
    public init(_ kind: Kind, _ description: String) { (self.kind, self.description) = (kind, description) }
}
