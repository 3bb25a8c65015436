package import HomeRecords

/// Exchanges requests with the linked homes.
///
/// Only the worker has links, so only its handlers are called. Register them when the job is created.
package protocol HomeMessaging: Sendable {
    /// Answers the requests of one kind. The home that asks may be one that only follows.
    func onRequest(_ kind: LinkRequestKind, _ handler: @escaping @Sendable (Home, _ body: [UInt8]) async -> [UInt8])
    /// Calls `handler` for each link that comes up, in a task that is cancelled when the link ends.
    func whileLinked(_ handler: @escaping @Sendable (Home) async -> Void)
    /// Sends a request to another home and returns its response. Works on every node: the worker forwards it.
    func request(_ kind: LinkRequestKind, _ body: [UInt8], to home: HomeID, timeout: Duration)
        async throws(HomeRequestError) -> [UInt8]
}

extension HomeMessaging {
    /// Sends a request with the usual timeout.
    package func request(_ kind: LinkRequestKind, _ body: [UInt8], to home: HomeID) async throws(HomeRequestError)
        -> [UInt8]
    {
        try await request(kind, body, to: home, timeout: .seconds(15))
    }
}

/// Why a request to another home has no response.
package enum HomeRequestError: Error {
    /// There is no link to that home, or it has ended.
    case closed
    /// The home has refused the request or hasn't answered in time, or the task was cancelled.
    case unanswered
}
