internal import Crypto
internal import Wire

/// One state of an app's folder on one node, which the owner can download or go back to.
struct FolderVersion: Equatable, Sendable {
    /// The helper's name for it.
    enum Name: Codable, Hashable, Sendable, CustomStringConvertible {
        /// What the app has now.
        case live
        case snapshot(SnapshotID)
        case kept(SnapshotID)
        /// The node's own state folder, from before the app followed.
        case local

        var description: String {
            switch self {
            case .live: "live"
            case .snapshot(let id): "\(id)"
            case .kept(let id): "kept-\(id)"
            case .local: "local"
            }
        }
    }

    let node: NodeID
    let name: Name

    /// What people type: 8 hexadecimal digits. A snapshot has the same on all nodes.
    var id: String {
        let text = if case .snapshot = name { "\(name)" } else { "\(node) \(name)" }
        return DataPlan.hexadecimal(SHA256.hash(data: Array(text.utf8)).prefix(4))
    }
}

extension FolderView {
    /// The node whose snapshots are the folder's history: its owner, or else the one with the newest.
    private var historyNode: NodeID? {
        owner != nil
            ? keys?.lease?.node : copies.compactMap { node, copy in copy.newest.map { ($0, node) } }.max(by: <)?.1
    }

    /// The snapshots, newest first, and then what the nodes keep.
    var versions: [FolderVersion] {
        let history = historyNode.map { node in
            (copies[node]?.snapshots ?? []).map { FolderVersion(node: node, name: .snapshot($0)) }
        }
        return (history ?? []).reversed()
            + copies.sorted { $0.key < $1.key }.flatMap { node, copy in
                (copy.kept.sorted(by: >).map(FolderVersion.Name.kept) + (copy.hasLocal ? [.local] : [])).map {
                    FolderVersion(node: node, name: $0)
                }
            }
    }

    /// The latest state of the folder that can be reached.
    var current: FolderVersion? {
        guard let node = historyNode else { return nil }
        guard owner == nil, let newest = copies[node]?.newest else { return FolderVersion(node: node, name: .live) }
        // Without etcd, or without an app, nobody seals the last live folder.
        let writer = keys == nil ? copies.first { $0.value.live == newest.epoch }?.key : nil
        return writer.map { FolderVersion(node: $0, name: .live) } ?? FolderVersion(node: node, name: .snapshot(newest))
    }
}
