internal import ClusterState

/// Predicts whether HTTP-01 can succeed for a name while some homes don't have the challenges.
struct ValidationForecast: Sendable {
    /// How long a name that no home answers for isn't tried after it has failed. That allows four failures a day.
    static let retrySeconds: Int64 = 6 * 3600

    private let unreachedHomes: [String]
    private let history: IssuanceHistory
    private let time: Int64

    /// Creates a forecast. `unreachedHomes` are the names of the homes that don't have the challenges.
    init(unreachedHomes: [String], history: IssuanceHistory, at time: Int64) {
        (self.unreachedHomes, self.history, self.time) = (unreachedHomes, history, time)
    }

    /// Returns why `name` shouldn't be ordered now; nil if it should.
    ///
    /// If no home answers, the name may still lead to this one: many routers don't forward requests from their own
    /// network. So it is tried, but rarely.
    /// - Parameter answeringHomes: The homes that answered a request for the name.
    func obstacle(for name: String, answeringHomes: [String]) -> FailedName? {
        if let home = answeringHomes.first(where: unreachedHomes.contains) {
            return FailedName(name, .homeUnreachable, detail: "\(name) leads to \"\(home)\"")
        }
        let hasFailed = history.failedNames.contains {
            $0.name == name && [.validationFailed, .homeUnreachable].contains($0.reason)
        }
        guard answeringHomes.isEmpty, !unreachedHomes.isEmpty, hasFailed, let failure = history.failure,
            failure.time > time - Self.retrySeconds
        else { return nil }
        let homes = unreachedHomes.map { "\"\($0)\"" }.joined(separator: " or ")
        return FailedName(name, .homeUnreachable, detail: "\(name) doesn't answer, and may lead to \(homes)")
    }
}
