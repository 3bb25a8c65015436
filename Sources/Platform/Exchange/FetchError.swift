public import Releases

/// Why a release could not be fetched. Except after a store error, received objects are kept so that a retry resumes.
public enum FetchError: Error, Equatable, Sendable {
    /// None of the nodes that should have the release could be reached, or all of them stopped answering.
    case unreachable
    /// Nodes answered, but none of them has the release any more.
    case missing(ReleaseID)
    /// No node has an intact copy of this object.
    case damaged(ObjectID)
    /// This node's disk is full or fails.
    case store(StoreError)
    /// The task was cancelled.
    case cancelled
}

extension FetchError: CustomStringConvertible {
    /// A message for users: what happened, what still works and what to do.
    public var description: String {
        switch self {
        case .unreachable:
            "no node that has the new version of the site could be reached. This node still serves the version it has, "
                + "and tries again. If this goes on, check the network between the nodes"
        case .missing(let release):
            "no node has version \(release.short) of the site any more. This node still serves the version it has. "
                + "Publish the site again"
        case .damaged(let object):
            "a file of the new version of the site is damaged on every node that has it (object \(object)). "
                + "This node still serves the version it has. Publish the site again"
        case .store(let error): "the new version of the site couldn't be stored: \(error)"
        case .cancelled: "fetching the new version of the site was stopped"
        }
    }
}
