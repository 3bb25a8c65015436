internal import ClusterState
internal import ControlAPI
internal import FeatureKit
internal import JobCoordination
internal import Settings
internal import Wire

/// The result of a mirror's last sync, which all nodes of all homes have. It is only for reports.
struct MirrorRecord: Codable, Hashable, Sendable {
    /// The fingerprint of the `MirrorTarget` that the status is about; nil before the first sync has ended.
    var target: UInt64?
    var status: MirrorStatus

    /// Reads the record of a mirror. One about another site or bucket counts as none.
    init(of mirror: MirrorSettings, in records: SharedRecords?) {
        let empty = MirrorStatus(name: mirror.name, site: mirror.site?.description, bucket: mirror.bucket.displayName)
        let stored = records?.jobState(Self.key(of: mirror)).flatMap { try? JSONCoding.decode(Self.self, from: $0) }
        if let stored, stored.status.site == empty.site, stored.status.bucket == empty.bucket {
            self = stored
        } else {
            status = empty
        }
    }

    /// The key of the job state.
    static func key(of mirror: MirrorSettings) -> String { "mirror/" + mirror.name }

    /// The status as of now: a bucket that had the last release isn't current once there is a new one.
    func status(of mirror: MirrorSettings, in context: any FeatureContext) -> MirrorStatus {
        var status = status
        let current = MirrorTarget(of: mirror, in: context)?.fingerprint(in: mirror.bucket)
        if status.state != .failing, let current, current != target { (status.state, status.problem) = (.syncing, nil) }
        return status
    }
}
