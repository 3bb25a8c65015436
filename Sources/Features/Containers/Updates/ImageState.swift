internal import ClusterState
internal import ControlAPI
internal import FeatureKit
internal import NodeCore
internal import Releases
internal import Settings

/// What the worker has last done about an app's image. It is a job state.
struct ImageState: Codable, Equatable, Sendable {
    /// A hash of the settings that say which release the app needs.
    var wanted = ""
    /// A hash of the settings that it was started with. If that failed, other ones are worth a try.
    var launch = ""
    /// The last request for an update that has a result.
    var finishedRequest: UInt64 = 0
    /// Whether the app has nothing to run until a folder or a file is published.
    var isWaiting = false
    var problem: String?
    /// The release that was current when the problem came up.
    var problemRelease: String?
    /// Whether the problem may end by itself.
    var isTransient = false
    /// Whether a restore is about to bring the app's release.
    var isRestored = false
    /// The `wanted` hash and the processors of the last backfill.
    var backfill: String?

    /// Why the worker publishes a release.
    enum Action { case apply, update, backfill }

    /// Returns the state to store, and what to do first. A release that someone has taken back stays so until the
    /// settings change.
    /// - Parameters:
    ///   - isSatisfied: Whether the current release is what the settings ask for.
    ///   - missing: The processors that the current release lacks; nil for none. They are fetched once, so that a later
    ///     rollback stays.
    func next(
        for hashes: (wanted: String, launch: String), request: UInt64, isSatisfied: Bool, missing: String?,
        isRetryDue: Bool,
        isRestoreOverdue: Bool
    ) -> (state: Self, action: Action?) {
        var state = Self(wanted: hashes.wanted, launch: hashes.launch, finishedRequest: max(request, finishedRequest))
        state.backfill = backfill
        if request > finishedRequest { return (state, .update) }
        if isSatisfied {
            // That of a failed update.
            if wanted == hashes.wanted { (state.problem, state.problemRelease) = (problem, problemRelease) }
            if isRetryDue, let missing { state.backfill = "\(hashes.wanted) \(missing)" }
            return (state, state.backfill == backfill ? nil : .backfill)
        }
        let isDue = isRestored ? isRestoreOverdue : (wanted, launch) != hashes || isTransient && isRetryDue
        return isDue ? (state, .apply) : (self, nil)
    }

    static func key(of app: String) -> String { "image/\(app)" }
    /// The key of the number of the last request for an update.
    static func requestKey(of app: String) -> String { "image-request/\(app)" }
    /// The key of the reason why the app's last new release didn't answer.
    static func startFailureKey(of app: String) -> String { "image-start/\(app)" }

    static func request(of app: String, in records: SharedRecords) -> UInt64 {
        records.value(UInt64.self, at: requestKey(of: app)) ?? 0
    }

    /// Returns the hashes for an app. They are too short to give its secrets away.
    static func hashes(of app: Configuration.App, login: RegistrySettings) -> (wanted: String, launch: String) {
        func hash(_ parts: [String]) -> String {
            String(ObjectID(hashing: Array(parts.joined(separator: "\0").utf8)).description.prefix(6))
        }
        let settings = app.container
        return (
            hash([settings.image, settings.buildCommand, login.server, login.login]),
            hash(["\(app)"] + app.environment.map { "\($0)=\($1)" }.sorted())
        )
    }
}

/// A download or a build that is going on.
struct ImageActivity: Codable, Equatable, Sendable {
    var state: ImageStatus.State
    var doneBytes: UInt64?
    var totalBytes: UInt64?
    /// The session of the node that does it. The activity has ended with that session.
    var session: String?

    init(_ state: ImageStatus.State, doneBytes: UInt64? = nil, totalBytes: UInt64? = nil) {
        (self.state, self.doneBytes, self.totalBytes) = (state, doneBytes, totalBytes)
    }

    static func key(of app: String) -> String { "image-activity/\(app)" }

    /// A one-line progress message.
    func text(image: String) -> String {
        guard state == .pulling else { return "Building in \(image)" }
        guard image != Configuration.Container.file else { return "Reading the image" }
        guard let doneBytes, let totalBytes else { return "Looking for \(image)" }
        return "Downloading \(image): \(HumanFormat.size(doneBytes)) of \(HumanFormat.size(totalBytes))"
    }

    /// Runs `body`, and tells all nodes once a second what it reports.
    static func sharing<Value: Sendable>(
        _ latest: LatestValue<Self?> = LatestValue(nil), of app: String, _ context: any FeatureContext,
        _ body: (ImageSupplier.Reporter) async throws(ImageFailure) -> Value
    ) async -> Result<Value, ImageFailure> {
        let session = context.node.view.node.map { "\($0.session)" }
        let sender = Task {
            for await case var activity? in latest.values() {
                activity.session = session
                await context.node.setValue(activity, at: key(of: app))
                guard await sleepUnlessCancelled(.seconds(1)) else { break }
            }
        }
        let result: Result<Value, ImageFailure>
        do throws(ImageFailure) { result = .success(try await body { latest.publish($0) }) } catch {
            result = .failure(error)
        }
        sender.cancel()
        await sender.value
        // In a task of its own, because this one may be cancelled.
        if latest.value != nil { _ = await Task { await context.node.setState([], for: key(of: app)) }.value }
        return result
    }
}
