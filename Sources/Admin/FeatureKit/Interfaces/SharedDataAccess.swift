/// Data of an app that belongs to no single node.
package enum SharedDataKind: String, CaseIterable, Sendable {
    case database
    /// A state folder that follows its app.
    case folder
}

/// One kind of the apps' shared data, as backups see it. Find it among the jobs.
package protocol SharedDataAccess: Sendable {
    var kind: SharedDataKind { get }
    /// The apps that have such data in this home, each with its last known size. Doesn't block.
    var sizes: [String: UInt64] { get }

    /// Passes a dump from one moment to `sink`. Returns why it is incomplete, as a clause. Only throws what `sink` throws,
    /// or on cancellation.
    func dump(of app: String, to sink: (ArraySlice<UInt8>) async throws -> Void) async throws -> String?
    /// Waits until an app has its data, and replaces all of that with a dump. Returns why that has failed, as a clause.
    func restore(_ app: String, fromFile path: String) async -> String?
}

extension [any Job] {
    /// Returns the job that has one kind of shared data.
    package func sharedData(_ kind: SharedDataKind) -> (any SharedDataAccess)? {
        lazy.compactMap { $0 as? any SharedDataAccess }.first { $0.kind == kind }
    }
}
