internal import ClusterState
internal import ControlAPI
internal import Dashboard
internal import FeatureKit
internal import LinuxPlatform
internal import NodeCore
internal import WebServer
internal import Wire

/// Gives the dashboard's passwords and sessions the node's records, libcrypt and the other nodes.
struct DaemonAccessBackend: AccessBackend {
    let daemonState: DaemonState
    let mailbox: Mailbox

    /// How long after its start a node waits for a peer's differing records, before it trusts its own.
    private static let maxStartupSync = Duration.seconds(30)

    var state: AccessState {
        let (node, now, time) = (daemonState.snapshot.node, MonotonicClock.now(), SettingsProposal.now)
        var state = AccessState(records: node?.records ?? SharedRecords(), now: now)
        state.hasUnsyncedPeers = node?.hasUnsyncedPeers ?? false
        state.isStarting = node.map { Self.isStarting($0, at: now) } ?? true
        state.time = time == 0 ? nil : time
        return state
    }

    /// Whether a node may still lack the passwords that were changed while it was off.
    static func isStarting(_ node: NodeSnapshot, at now: Instant) -> Bool {
        node.siteAccess == .awaitingPeers || node.hasUnsyncedPeers && now < node.startedAt.advanced(by: maxStartupSync)
    }

    func hash(_ password: String) -> String? { try? PasswordHash(of: password).text }

    func matches(_ password: String, hash: String) -> Bool { PasswordHash(hash).matches(Array(password.utf8)) }

    func execute(_ request: AccessRequest) async -> ControlReply {
        await daemonState.control.execute(request, as: .root)
    }

    func runSessionClock(until hour: UInt64) { mailbox.post(.updateRecords { $0.runSessionClock(until: hour) }) }

    var setupObstacle: SetupObstacle? { SetupInspector.obstacle(daemonState.snapshot) }

    var pairing: PairingReport? { daemonState.snapshot.node?.pairing.map { .init($0, at: MonotonicClock.now()) } }

    func surveySetup() async -> SetupSurvey {
        let answers = await daemonState.nodeRPC.broadcast(AccessRequest.setupReport).map {
            response -> SetupSurvey.Answer in
            switch response.result {
            case .success(let reply): reply.setup.map { .report($0) } ?? .unreachable
            case .failure(.down): .down
            case .failure(.olderVersion): .olderVersion
            case .failure: .unreachable
            }
        }
        return SetupSurvey(answers)
    }

    func recordEvent(_ text: String, isWarning: Bool) {
        daemonState.events.record(.signIn, text, level: isWarning ? .warning : .info)
    }
}
