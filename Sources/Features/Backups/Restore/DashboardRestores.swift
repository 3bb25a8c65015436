internal import Dashboard
internal import FeatureKit

/// Stages the files that the dashboard uploads for a restore.
struct DashboardRestores: RestoreReceiver {
    let daemonState: DaemonState

    /// Only the card limits a backup.
    private static let maxBytes = 1 << 48

    func receive(key: String, body readBody: Upload.BodyReader) async throws -> String {
        guard let stage = daemonState.restore?.stage, let pipe = try? ThreadPipe() else {
            throw APIError.unavailable("This node isn't ready. Try again in a few seconds.")
        }
        async let staged = Self.read(pipe, into: stage, key: key)
        // The body is read to its end even after a failure, because a browser doesn't see an earlier response.
        try await readBody(Self.maxBytes) { try await pipe.send($0) }
        pipe.finishSending()
        return try await staged
    }

    private static func read(_ pipe: ThreadPipe, into stage: RestoreStage, key: String) async throws -> String {
        defer { pipe.closeThreadEnd() }
        do throws(RestoreFailure) {
            return try await stage.stage(
                RestoreInput(descriptor: pipe.descriptor) { true }, key: key, isFromDashboard: true)
        } catch {
            throw APIError(error)
        }
    }
}

extension APIError {
    /// Converts the failure to read a file.
    init(_ failure: RestoreFailure) {
        let status = failure.kind == .refused ? 409 : failure.kind == .noSpace ? 507 : 422
        self.init(status: status, code: failure.kind.rawValue, message: failure.description)
    }
}
