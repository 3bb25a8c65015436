import ClusterState
import ControlAPI
import Synchronization
import Wire

@testable import Dashboard

/// One node's records and clocks, with a hash that costs nothing.
final class FakeAccessBackend: AccessBackend {
    struct Node {
        var replica = RecordReplica(node: NodeID(high: 1, low: 1), keyFingerprint: 7)
        var isStarting = false
        var now = Instant.zero
        var time: UInt64?
        var obstacle: SetupObstacle?
        var answers: [SetupSurvey.Answer] = [.report(SetupReport(obstacle: nil, uptime: 60))]
        /// The hash of a first password from another node, which arrives just after this node's own.
        var rivalHash: String?
        var hashCount = 0
        var events: [String] = []
    }

    private let node = Mutex(Node())

    /// Creates a node with these passwords.
    init(_ passwords: [DashboardRole: String] = [:]) {
        for (role, password) in passwords { setPassword(role, hash: "hash of \(password)") }
    }

    func with<Value: Sendable>(_ body: (inout Node) -> Value) -> Value { node.withLock { body(&$0) } }

    @discardableResult
    func setPassword(_ role: DashboardRole, hash: String?, source: DashboardPassword.Source = .owner) -> Bool {
        var random = SystemRandomNumberGenerator()
        let password = DashboardPassword(hash: hash, using: &random)
        return with { $0.replica.setPassword(password, for: role, source: source) }
    }

    var state: AccessState {
        with { node in
            var state = AccessState(records: node.replica.records, now: node.now)
            (state.isStarting, state.time) = (node.isStarting, node.time)
            return state
        }
    }

    func hash(_ password: String) -> String? {
        with { $0.hashCount += 1 }
        return "hash of \(password)"
    }

    /// Like bcrypt, this ignores all but the first 72 bytes.
    func matches(_ password: String, hash: String) -> Bool { self.hash(String(password.prefix(72))) == hash }

    func execute(_ request: AccessRequest) async -> ControlReply {
        switch request {
        case .setPassword(let role, let hash): setPassword(role, hash: hash)
        case .setFirstPassword(let hash):
            guard setPassword(.admin, hash: hash, source: .firstInBrowser) else { return .failure("taken") }
            if let rival = with({ $0.rivalHash }) { setPassword(.admin, hash: rival) }
        case .signOut(let session, let role, let expiry):
            with { _ = $0.replica.signOut(session, role: role, expiryHour: expiry) }
        case .setupReport: break
        }
        return .success()
    }

    func runSessionClock(until hour: UInt64) { with { $0.replica.runSessionClock(until: hour) } }
    var pairing: PairingReport? { nil }

    var setupObstacle: SetupObstacle? { with { $0.obstacle } }
    func surveySetup() async -> SetupSurvey { SetupSurvey(with { $0.answers }) }
    func recordEvent(_ text: String, isWarning: Bool) { with { $0.events.append(text) } }
}

/// The services under test, on a fake node.
struct AccessBench {
    static let client = IPAddress.v4(0x0A00_0001)

    let backend: FakeAccessBackend
    let access: AccessControl
    let service: PasswordService

    init(_ backend: FakeAccessBackend = FakeAccessBackend([.admin: "admin password", .read: "read password"])) {
        let access = AccessControl(backend: backend)
        (self.backend, self.access, service) = (backend, access, PasswordService(access))
    }

    func signIn(_ password: String = "admin password") async throws -> String {
        try await service.signIn(password, from: Self.client).token
    }

    /// Returns the scope of a bearer token; nil if it is refused.
    func scope(of bearer: String) async -> TokenScope? {
        try? await access.authenticate(bearer, from: Self.client).scope
    }

    /// Returns the code of the `APIError` that `body` throws; nil if it succeeds.
    func errorCode(_ body: () async throws -> some Sendable) async -> String? {
        do {
            _ = try await body()
            return nil
        } catch {
            return (error as? APIError)?.code ?? "\(error)"
        }
    }
}
