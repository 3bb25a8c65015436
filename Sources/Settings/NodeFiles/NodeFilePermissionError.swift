internal import Glibc

/// A file of the node's own that the user who asks may not read.
public struct ForbiddenFile: Error, CustomStringConvertible {
    private let what: String

    /// What this refusal is; nil if it is another.
    public init?(_ error: NodeFilesError) {
        guard case .system(let what, let code) = error, code == EACCES || code == EPERM else { return nil }
        self.what = what
    }

    /// What happened and what to do.
    public var description: String {
        "this user isn't allowed to \(what), because it contains the cluster's secrets. \(Self.remedy)"
    }

    /// What to do.
    public static let remedy = "Use sudo, or run this as the service's user."
}
