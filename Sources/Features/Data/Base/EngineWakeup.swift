internal import ControlAPI
internal import FeatureKit
internal import LinuxPlatform
internal import Membership
internal import Settings
internal import Wire

/// Has a node run its engines for an hour, although no app needs them.
struct WakeEngines: ControlOperation {
    typealias Output = ControlReply

    static let signature = Signature.flat("wake-engines")

    var permissions: [Permission] { [.peers] }
}

/// Why the engines run on a node.
struct EngineDemand: Equatable, Sendable {
    var apps: [Configuration.App]
    /// Until when they run for a command on data that no app uses.
    var awakeUntil = Instant.zero
}

/// Starts the stopped engines, so that the owner can read or delete data that no app uses.
struct EngineWakeup: Sendable {
    let services: DataServices

    static let maxStart = Duration.seconds(120)
    private static let duration = Duration.seconds(3600)

    var handler: OperationHandler {
        OperationHandler(WakeEngines.self) { _ in
            services.demand.update { $0.awakeUntil = MonotonicClock.now().advanced(by: Self.duration) }
            return .success("started")
        }
    }

    /// Starts the engines on the present nodes, and waits until `isReady`.
    func wake(until isReady: () async -> Bool) async throws(Refusal) {
        let deadline = MonotonicClock.now().advanced(by: Self.maxStart)
        _ = await services.context.peers.broadcast(WakeEngines(), timeout: PeerLimits.defaultTimeout) {
            $0.state.isPresent
        }
        while await !isReady() {
            guard MonotonicClock.now() < deadline, await sleepUnlessCancelled(.milliseconds(500)) else {
                throw Refusal(
                    "no app uses this data, and the Pis with a copy haven't opened it yet. Switch them on, and try again"
                )
            }
        }
    }
}
