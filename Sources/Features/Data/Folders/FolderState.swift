/// What this node knows about one folder. Its `FolderController` writes it.
struct FolderState: Equatable, Sendable {
    /// Nil until the app follows on this node. It may still run with the node's own state folder then.
    var role: FolderRole?
    /// Whether systemd knows that. Until then, the app must not be started.
    var follows = false
    /// What this node answers to the others; nil until it has looked.
    var own: FolderCopy?
    var view: FolderView?
    /// Nil unless the lease is known to be free.
    var election: FolderView.Election?
    /// The lease that this node renews.
    var lease: FolderKeys.Lease?
    /// Another node's lease that was last seen with its fence expired.
    var fenced: Epoch?
    /// Counts the changes of the volume and the record that the controller hasn't made itself.
    var changes = 0
    /// Whether a restore has stopped the app, or is about to.
    var isReplacing = false

    /// Whether this node has the lease, and another one can take over.
    var isMovable: Bool { lease != nil && view?.candidates.isEmpty == false }
}
