internal import ClusterState
internal import NodeCore
internal import Publishing
internal import Wire

/// One pass over all state files, which repairs each from its other copy.
public struct StateRepair: Sendable {
    /// The files that were rewritten from their other copy.
    public private(set) var repaired: [StateFileKind] = []
    /// The files without an intact copy.
    public private(set) var lost: [StateFileKind] = []
    /// False if a write has failed, so that a copy may be outdated. Reads still return the right contents.
    public private(set) var isComplete = true
    private let directory: String

    /// Runs the pass. It writes nothing if all files are intact.
    /// - Parameter fromMemory: Whether the node is running, so that it still knows the contents of a lost file.
    public init(_ files: NodeFiles, fromMemory: Bool = false) {
        directory = files.directory
        for kind in StateFileKind.allCases {
            do throws(NodeFilesError) {
                if try file(kind).repair(fromMemory: fromMemory) { repaired.append(kind) }
            } catch {
                isComplete = false
            }
            do throws(NodeFilesError) { _ = try file(kind).readBytes() } catch {
                if case .lost = error { lost.append(kind) }
            }
        }
    }

    /// Drops the files from the page cache, so that the next pass reads them from the disk.
    public func evictCache() { for kind in StateFileKind.allCases { file(kind).evictCache() } }

    /// Lets a starting node go on without the lost files. The settings and the records stay lost, because the node has
    /// to fail closed until it has them again.
    public func discardLostFiles() throws(NodeFilesError) {
        if lost.contains(.keys) || lost.contains(.pairing) { try detachFromKey() }
        // An earlier version ignores a loss, and may have got new records since.
        if file(.recovering).lastWriter == .earlierVersion,
            ReleaseList(SiteReplication.records(in: try? file(.shared).readBytes())).current != nil
        {
            try file(.recovering).remove()
        }
        for kind in lost {
            switch kind {
            case .settings, .shared: break
            // Their existence is what counts.
            case .draining, .recovering: try file(kind).write("\n")
            case .pairing:
                // An open group would give the node's secrets to any device on the network.
                var random = SystemRandomNumberGenerator()
                let new = PairingFile(using: &random)
                try file(kind).write(
                    PairingFile(secret: new.secret, record: PairingRecord(complete: new.record.key)).text)
            default: try file(kind).remove()
            }
        }
    }

    /// With another key, the node would take its own state for that of a former cluster, and discard it.
    private func detachFromKey() throws(NodeFilesError) {
        if var settings = try? NodeFiles(directory: directory).loadSettings() {
            settings.detachFromKey()
            try file(.settings).write(settings.encoded)
        }
        if let shared = (try? file(.shared).readBytes()).flatMap(SiteReplication.detachedFromKey) {
            try file(.shared).write(shared)
        }
    }

    private func file(_ kind: StateFileKind) -> StateFile { StateFile(kind, in: directory) }
}
