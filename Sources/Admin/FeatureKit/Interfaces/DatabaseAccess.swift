/// The apps' databases, as backups see them. Find it among the jobs.
package protocol DatabaseAccess: Sendable {
    /// The apps whose database is in this home, each with its last known size. Doesn't block.
    var databaseSizes: [String: UInt64] { get }

    /// Passes a dump from one moment to `sink`. Returns why it is incomplete, as a clause. Only throws what `sink` throws,
    /// or on cancellation. Blocks.
    func dumpDatabase(of app: String, to sink: (ArraySlice<UInt8>) async throws -> Void) async throws -> String?
    /// Waits until an app's database exists, and replaces its content with a dump, in one transaction. Returns why that
    /// has failed, as a clause.
    func restoreDatabase(of app: String, fromFile path: String) async -> String?
}
