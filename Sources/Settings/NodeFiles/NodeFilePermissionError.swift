internal import Glibc

/// A file of the node's own that the user who asks may not read.
public struct NodeFilePermissionError: Error, CustomStringConvertible {
    private let operation: String

    /// What this refusal is; nil if it is another.
    public init?(_ error: NodeFilesError) {
        guard case .system(let operation, let code) = error, code == EACCES || code == EPERM else { return nil }
        self.operation = operation
    }

    /// What happened and what to do.
    public var description: String {
        "this user isn't allowed to \(operation), because it contains the cluster's secrets. \(Self.advice)"
    }

    /// What to do.
    public static let advice = "Use sudo, or run this as the service's user."
}
