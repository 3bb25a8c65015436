import LinuxPlatform
import Testing

@testable import ControlAPI
@testable import OperatorTools
@testable import SiteCertificates
@testable import TestSupport

@Suite("With --json, a failed command adds ok and error to its result", .enabled(if: Command.isBuilt))
struct JSONFailureTests {
    private struct FailureFields: Decodable {
        var ok: Bool?
        var error: String?
    }

    let directory = try? TemporaryFolder()

    /// Runs a command against a daemon that always sends `reply`, and decodes the one line that it prints.
    private func run<Value: Decodable>(_ arguments: [String], reply: ControlReply, printing type: Value.Type)
        async throws -> (status: Int32, fields: FailureFields, value: Value)
    {
        let path = try #require(directory).file("s")
        let result = try await FakeDaemon.serveRepeatedly(reply.line, at: path) {
            try Command.run(arguments + ["--json", "--socket", path])
        }
        #expect(result.output.split(separator: "\n").count == 1)
        let json = result.output.utf8
        return (
            result.status, try JSONCoding.decode(FailureFields.self, from: json),
            try JSONCoding.decode(type, from: json)
        )
    }

    /// A reply that announces the key "new", with a status in which the node has `stored`, and `lacking` doesn't.
    private func keyReply(stored: String, lacking: [String] = []) -> ControlReply {
        var report = SampleReports.healthy
        report.cluster.keys = KeyStatus(
            phase: lacking.isEmpty ? .settled : .spreading, generation: 1,
            newest: .init(fingerprint: stored, tag: "m"),
            older: [], dropped: [],
            membersLackingNewest: lacking.map { .init(id: $0, name: $0, state: .alive, canReceiveKeys: true) },
            membersAcceptingDropped: [], isStoring: false, configuredKeyState: "current")
        var reply = GetStatus.reply(report)
        reply.key = "new"
        return reply
    }

    /// A reply with a status in which the node has an address to give up, and sees `holder` as its holder.
    private func leaderReply(holder: String) -> ControlReply {
        var report = SampleReports.healthy
        (report.floating[0].state, report.floating[0].holderID) = (.active, holder)
        return GetStatus.reply(report)
    }

    private func renew(_ report: CertificateReport) async throws -> (status: Int32, fields: FailureFields) {
        let reply = RenewCertificate.reply(report)
        let result = try await run(
            ["certificate", "renew", "--timeout", "1"], reply: reply, printing: CertificateReport.self)
        #expect(result.value == report)
        return (result.status, result.fields)
    }

    private let certificate = CertificateReport(source: .acme, names: ["example.org"], expires: 1)

    @Test("a key change that can't be saved says so", arguments: ["rotate", "drop"])
    func keyNotSaved(command: String) async throws {
        let result = try await run(
            ["key", command], reply: keyReply(stored: "old"), printing: KeyRotationProgress.self)
        #expect(result.status == 1 && result.fields.ok == false && result.value.hasFailed)
        #expect(result.fields.error?.hasPrefix("this node couldn't save the change") == true)
    }

    @Test("a key change that times out names the missing node", arguments: ["rotate", "drop"])
    func keyTimeout(command: String) async throws {
        let result = try await run(
            ["key", command, "--timeout", "1"], reply: keyReply(stored: "new", lacking: ["pi-oak"]),
            printing: KeyRotationProgress.self)
        #expect(result.status == 3 && result.fields.ok == false && result.value.pendingNodes == ["pi-oak"])
        #expect(result.fields.error?.hasPrefix("not done after 1 s: still waiting for pi-oak.") == true)
    }

    @Test("a completed key change has neither field", arguments: ["rotate", "drop"])
    func keyChanged(command: String) async throws {
        let result = try await run(
            ["key", command], reply: keyReply(stored: "new"), printing: KeyRotationProgress.self)
        #expect(result.status == 0 && result.fields.ok == nil && result.fields.error == nil)
    }

    @Test("a failed renewal keeps the ACME server's error next to its own")
    func renewalFailed() async throws {
        var report = certificate
        report.lastError = "connection refused"
        let result = try await renew(report)
        #expect(result.status == 1 && result.fields.ok == false)
        #expect(result.fields.error?.hasPrefix("not all names have a new certificate") == true)
    }

    @Test("a renewal that times out says so")
    func renewalTimeout() async throws {
        var report = certificate
        report.isRenewing = true
        let result = try await renew(report)
        #expect(result.status == 3 && result.fields.ok == false)
        #expect(result.fields.error?.hasPrefix("not done after 1 s") == true)
    }

    @Test("a completed renewal has neither field")
    func renewed() async throws {
        let result = try await renew(certificate)
        #expect(result.status == 0 && result.fields.ok == nil && result.fields.error == nil)
    }

    @Test("a resignation that times out says so, and names the holder")
    func resignTimeout() async throws {
        struct Holders: Decodable { var addresses: [[String: String]] }
        let result = try await run(
            ["resign", "--timeout", "1"], reply: leaderReply(holder: SampleReports.elm), printing: Holders.self)
        #expect(result.status == 3 && result.fields.ok == false && result.fields.error == "not done after 1 s.")
        #expect(result.value.addresses.map { $0["holder"] } == [SampleReports.elm])
    }

    @Test("a completed resignation prints only the list of holders")
    func resigned() async throws {
        let path = try #require(directory).file("s")
        let result = try await FakeDaemon.serveRepeatedly(leaderReply(holder: SampleReports.oak).line, at: path) {
            try Command.run(["resign", "--json", "--socket", path])
        }
        let holders = try JSONCoding.decode([[String: String]].self, from: result.output.utf8)
        #expect(result.status == 0)
        #expect(holders == [["address": "192.168.1.250", "holder": SampleReports.oak, "name": "pi-oak"]])
    }

    @Test(
        "other commands that time out say so",
        arguments: [["drain"], ["rollback"], ["releases", "publish", "3fa9"]])
    func timeout(command: [String]) async throws {
        var reply = GetStatus.reply(SampleReports.healthy)
        (reply.node, reply.release) = (SampleReports.elm, 99)
        let result = try await run(command + ["--timeout", "1"], reply: reply, printing: FailureFields.self)
        #expect(result.status == 3 && result.fields.ok == false)
        #expect(result.fields.error?.hasPrefix("not done after 1 s.") == true)
    }
}
