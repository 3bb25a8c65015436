internal import FeatureKit
internal import ServiceLifecycle

/// Runs the jobs of one `StopStage`. It stops the features one after the other, the last one first.
struct JobRunner: Service {
    /// A job, and the closure that runs it until its task is cancelled.
    struct Entry: Sendable {
        let job: any Job
        let run: @Sendable () async -> Void
    }

    /// The jobs of each feature, in the order of the dependencies.
    let features: [[Entry]]

    func run() async {
        let tasks = features.map { entries in
            Task {
                await withDiscardingTaskGroup { group in for entry in entries { group.addTask { await entry.run() } } }
            }
        }
        try? await gracefulShutdown()
        for (entries, task) in zip(features, tasks).reversed() {
            for entry in entries where !Task.isCancelled { await entry.job.stop() }
            task.cancel()
            await task.value
        }
    }
}
