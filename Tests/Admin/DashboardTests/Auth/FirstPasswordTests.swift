import ClusterState
import ControlAPI
import Testing

@testable import Dashboard

@Suite("The first password")
struct FirstPasswordTests {
    private let bench = AccessBench(FakeAccessBackend())

    private static func up(_ seconds: UInt64, _ obstacle: SetupObstacle? = nil) -> SetupSurvey.Answer {
        .report(SetupReport(obstacle: obstacle, uptime: seconds))
    }

    private func setPassword(_ password: String = "first password") async throws -> String {
        try await bench.service.setFirstPassword(password, from: AccessBench.client).token
    }

    @Test(
        "any node opens the window, any node can object, and most nodes must answer",
        arguments: [
            ([up(599)], .allowed(secondsLeft: 1)), ([up(600)], .refused(.windowClosed)),
            ([up(9000), up(100), .down], .allowed(secondsLeft: 500)),
            ([up(10), .down], .refused(.notReady)), ([up(10), up(10), .unreachable], .refused(.notReady)),
            ([], .refused(.notReady)), ([up(10), up(10), .olderVersion], .refused(.existingCluster)),
            ([up(10), up(9000, .published), up(10, .notReady)], .refused(.published)),
        ] as [([SetupSurvey.Answer], SetupSurvey.Decision)])
    func rule(answers: [SetupSurvey.Answer], decision: SetupSurvey.Decision) {
        #expect(SetupSurvey(answers).decision == decision)
    }

    @Test("it is set once, and signs in")
    func once() async throws {
        #expect(await bench.service.setupStatus().secondsLeft == 540)
        #expect(await bench.errorCode { try await bench.signIn() } == "no_password")
        #expect(await bench.errorCode { try await setPassword("short") } == "invalid_password")
        #expect(await bench.scope(of: try setPassword()) == .admin)
        #expect(await bench.errorCode { try await setPassword("second password") } == "password_exists")
        #expect(await bench.service.setupStatus() == SetupStatus(hasPassword: true, hasReadOnlyPassword: false))
    }

    @Test("a refusal says why, and hashes nothing", arguments: SetupObstacle.allCases, [true, false])
    func refused(obstacle: SetupObstacle, isLocal: Bool) async {
        bench.backend.with { if isLocal { $0.obstacle = obstacle } else { $0.answers.append(Self.up(1, obstacle)) } }
        let status = await bench.service.setupStatus()
        #expect(!status.canSetFirstPassword && status.reason == obstacle && status.message == obstacle.message)
        let code = await bench.errorCode { try await setPassword() }
        #expect(code == (obstacle == .notReady ? "not_ready" : "setup_closed"))
        #expect(bench.backend.with { $0.hashCount } == 0)
    }

    @Test("a browser that loses against one on another node gets no session")
    func race() async {
        bench.backend.with { $0.rivalHash = "hash of another" }
        #expect(await bench.errorCode { try await setPassword() } == "password_exists")
    }
}
