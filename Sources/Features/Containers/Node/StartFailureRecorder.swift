internal import ClusterState
internal import ControlAPI
internal import FeatureKit
internal import Logging
internal import NodeCore
internal import Settings

/// Tells the owner why a container didn't answer. The reason is a job state, so that all nodes and homes show it.
package final class StartFailureRecorder: Job {
    private let context: any FeatureContext
    /// The reasons that aren't stored yet, by app. An empty one deletes the state.
    private let pending = LatestValue<[String: String]>([:])

    init(_ context: any FeatureContext) { self.context = context }

    /// Records why an app's container didn't answer in time. Call it before the container is stopped.
    /// A failed change of settings is only an event, because the state explains the rejected release.
    package func recordFailure(of app: String, isNewRelease: Bool) {
        let hasCommand: Bool = context.node.view.configuration.programs.contains {
            $0.name == app && !$0.container.command.isEmpty
        }
        let reason = ContainerSockets.diagnosis(ContainerSockets(of: app), hasCommand: hasCommand)
        let text = "The app \(app) didn't answer: \(reason)."
        context.logger.error("\(text)")
        context.events.record(.app, text, level: .warning)
        if isNewRelease { pending.update { $0[app] = reason } }
    }

    /// Clears the reason of an earlier release.
    package func clearFailure(of app: String) {
        let isStored = context.node.records.value(String.self, at: ImageState.startFailureKey(of: app)) != nil
        pending.update { if isStored || $0[app] != nil { $0[app] = "" } }
    }

    package func run() async {
        for await _ in pending.values() {
            while let (app, reason) = pending.value.first {
                let key = ImageState.startFailureKey(of: app)
                if reason.isEmpty
                    ? await context.node.setState([], for: key) : await context.node.setValue(reason, at: key)
                {
                    pending.update { if $0[app] == reason { $0[app] = nil } }
                } else if await !sleepUnlessCancelled(.seconds(5)) {
                    return
                }
            }
        }
    }
}
