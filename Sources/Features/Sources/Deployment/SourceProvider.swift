internal import Deploying

/// Reads one source: a git repository or a bucket. The worker keeps a provider until the source's settings change, and
/// never has two of its calls running at once. Cancelling the task ends a call.
protocol SourceProvider: Sendable {
    /// Returns what the source has now.
    func list() async throws(SourceFailure) -> SourceListing

    /// Fetches and builds a branch, and passes a descriptor with a tar archive of the result to `consume`.
    ///
    /// The descriptor may be a pipe. `consume` reads it on its own thread, and doesn't close it. If this throws
    /// afterwards, for example because the archive was cut off, nothing is published.
    /// - Parameters:
    ///   - head: An element of the last listing.
    ///   - log: Takes the output of the fetch and the build. It must get no secret.
    /// - Returns: What was fetched, which may be newer than `head`.
    func fetch(
        _ head: SourceHead, log: @escaping @Sendable ([UInt8]) -> Void, consume: @Sendable (Int32) async -> Void
    ) async throws(SourceFailure) -> SourceRevision
}
