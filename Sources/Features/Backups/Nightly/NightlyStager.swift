internal import Backups
internal import ClusterState
internal import FeatureKit
internal import NodeCore

/// Passes a stored backup to a restore, in place of an upload.
struct NightlyStager {
    let context: any FeatureContext
    let stage: RestoreStage

    /// Verifies and stages the backup that a request names. Returns the ID of the staged file.
    func stage(_ request: NightlyRequest, at place: NightlyRequest.Place) async throws(BackupError) -> String {
        guard let pipe = try? ThreadPipe() else {
            throw .failed("This node isn't ready. Try again in a few seconds.")
        }
        let snapshot = context.node.view
        let (catalog, settings) = (NightlyCatalog(context: context), snapshot.configuration.backup)
        let text = request.key ?? ""
        let key =
            text.isEmpty ? snapshot.node.flatMap { StoredRecoveryKey($0.settings.values).key } : .init(parsing: text)
        let file = try await catalog.find(request.name, at: place, key: key)
        let reading = Task { () -> String? in
            defer { pipe.finishSending() }
            do { try await catalog.read(file, at: place) { try await pipe.send(Array($0)) } } catch {
                return Task.isCancelled ? nil : settings.explain(error, at: place)
            }
            return nil
        }
        let result: Result<String, BackupError>
        do throws(RestoreFailure) {
            let input = RestoreInput(descriptor: pipe.descriptor) { true }
            result = .success(try await stage.stage(input, key: text, isFromDashboard: request.isFromDashboard == true))
        } catch {
            let isKeyNeeded = [.wrongKey, .needsKey].contains(error.kind)
            let hint = file.key.flatMap { isKeyNeeded ? " Its key has the fingerprint \($0)." : nil } ?? ""
            result = .failure(.failed("\(file.name): \(error)\(hint)"))
        }
        reading.cancel()
        pipe.closeThreadEnd()
        // To the restore, a file that couldn't be read only looks cut off.
        if let problem = await reading.value, case .failure = result {
            throw .failed("\(problem) Nothing was changed.")
        }
        return try result.get()
    }
}
