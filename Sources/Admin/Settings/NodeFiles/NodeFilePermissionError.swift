internal import Glibc

/// The current user lacks permission to read one of the node's files.
public struct NodeFilePermissionError: Error, CustomStringConvertible {
    private let operation: String

    /// Wraps an `EACCES` or `EPERM` failure; nil for any other error.
    public init?(_ error: NodeFilesError) {
        guard case .system(let operation, let code) = error, code == EACCES || code == EPERM else { return nil }
        self.operation = operation
    }

    /// The error and how to fix it.
    public var description: String {
        "this user isn't allowed to \(operation), because it contains the cluster's secrets. \(Self.advice)"
    }

    /// The suggested fix.
    public static let advice = "Use sudo, or run this as the service's user."
}
