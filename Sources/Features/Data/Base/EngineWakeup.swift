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

    /// True if PostgreSQL must run, too.
    var postgres: Bool?

    var permissions: [Permission] { [.peers] }
}

/// Why the engines run on a node.
struct EngineDemand: Equatable, Sendable {
    var apps: [Configuration.App]
    /// Until when they run for a command on data that no app uses.
    var awakeUntil = Instant.zero
    /// The same for PostgreSQL.
    var postgresUntil = Instant.zero
}

/// Starts the stopped engines, so that the owner can read or delete data that no app uses.
struct EngineWakeup: Sendable {
    let services: DataServices

    static let maxStart = Duration.seconds(120)
    private static let duration = Duration.seconds(3600)

    var handler: OperationHandler {
        OperationHandler(WakeEngines.self) { request in
            services.demand.update {
                $0.awakeUntil = MonotonicClock.now().advanced(by: Self.duration)
                if request.postgres == true { $0.postgresUntil = $0.awakeUntil }
            }
            return .success("started")
        }
    }

    /// Starts the engines on the present nodes, and waits until `isReady`.
    func wake(postgres: Bool, until isReady: () async -> Bool) async throws(Refusal) {
        let deadline = MonotonicClock.now().advanced(by: Self.maxStart)
        // Repeated for the nodes that start meanwhile.
        repeat {
            _ = await services.context.peers.broadcast(WakeEngines(postgres: postgres), timeout: .seconds(2)) {
                $0.state.isPresent
            }
            if await isReady() { return }
        } while await sleepUnlessCancelled(.seconds(1)) && MonotonicClock.now() < deadline
        throw Refusal(
            "no app uses this data, and the Pis with a copy haven't opened it. Switch them on, and try again"
                + (postgres ? ". If they are gone for good, run `sudo bramble database force` first" : ""))
    }
}
