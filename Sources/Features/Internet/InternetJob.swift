internal import ControlAPI
internal import Dashboard
internal import FeatureKit
internal import Wire

/// Keeps the router's port mappings, and executes `bramble check --outside`.
struct InternetJob: Job {
    let context: any FeatureContext
    let monitor: PublicAddressMonitor
    let forwarder: PortForwarder
    let checks = CommandQueue(
        maxWaiting: 2, busyMessage: "This node is busy with other checks, or is stopping. Try again in a minute.")

    var stopStage: StopStage { .afterNode }
    var routes: [Route] { InternetRoutes.all }

    /// Urgent, because it must run before the node thread gets a new floating address.
    var subscriptions: [SettingsSubscription] {
        [SettingsSubscription(to: \.self, isUrgent: true) { await forwarder.apply($0) }]
    }

    var handlers: [OperationHandler] {
        [
            .init(CheckOutside.self) { request in
                try await checks.submit {
                    await OutsideFactFinder(name: request.site, monitor: monitor, context).gather()
                }
            }
        ]
    }

    func run() async {
        await forwarder.apply(context.node.view.configuration)
        await checks.run()
        await forwarder.stop()
    }

    func addStatus(_ view: NodeView, at now: Instant, to report: inout StatusReport) {
        report[.forwarding] = forwarder.status.value?.status
    }
}
