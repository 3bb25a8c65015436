import Certificates
import ClusterState
import ControlAPI
import FeatureKit
import LinuxPlatform
import Logging
import ServiceLifecycle
import Synchronization
import Testing
import Wire

@testable import BrambleDaemon
@testable import NodeCore
@testable import Settings
@testable import SiteCertificates
@testable import TestSupport
@testable import WebServer

@Suite("The web server's settings apply without a restart")
struct LiveWebSettingsTests {
    private static let loopback = IPAddress.v4(0x7F00_0001)
    private static let nextPort = Atomic(UInt16.random(in: 10000..<19000))

    private let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
    private let daemonState = DaemonState()
    private let initial: Configuration

    init() {
        var configuration = Configuration(nodeName: "pi")
        configuration.http.addresses = [Self.loopback]
        (configuration.http.port, configuration.https.port) = (Self.freePort(), Self.freePort())
        initial = configuration
        daemonState.apply(configuration)
    }

    /// A free port below the ephemeral range, where no outgoing connection takes it.
    private static func freePort() -> UInt16 {
        while true {
            let port = nextPort.add(1, ordering: .relaxed).newValue
            guard let socket = try? ListeningSocket.open(loopback, port: port) else { continue }
            socket.close()
            return port
        }
    }

    private func changed(_ change: (inout Configuration) -> Void) -> Configuration {
        var configuration = initial
        change(&configuration)
        return configuration
    }

    private func apply(_ configuration: Configuration, to subscriber: some SettingsSubscriber) async {
        daemonState.apply(configuration)
        for subscription in subscriber.subscriptions { await subscription.apply(configuration) }
    }

    /// Runs `body` while a web service listens with the initial settings.
    private func withWebService(_ body: (WebService) async throws -> Void) async throws {
        let site = ServedSite()
        let endpoints = NodeEndpointProvider(daemonState: daemonState, site: site).handlers
        let web = WebService(initial, site: site, endpoints: endpoints, daemonState: daemonState, logger: logger)
        try await withThrowingTaskGroup(of: Void.self) { group in
            defer { group.cancelAll() }
            group.addTask { try await web.run() }
            while daemonState.snapshot.httpListener == .closed {
                try #require(daemonState.snapshot.httpProblem == nil)
                try await Task.sleep(for: .milliseconds(5))
            }
            try await body(web)
        }
    }

    @Test("a taken port is a problem when the handler returns, doesn't fail the self-check, and can be undone")
    func takenPort() async throws {
        let other = try ListeningSocket.open(Self.loopback, port: Self.freePort())
        defer { other.close() }
        let selfCheck = try SelfCheckLoop(nodeName: "pi", probe: nil, daemonState: daemonState, mailbox: try Mailbox())
        try await withWebService { web in
            let broken = changed { $0.http.port = other.address.port }
            await apply(broken, to: web)
            #expect(daemonState.snapshot.httpProblem?.contains("stays on port \(initial.http.port)") == true)
            var floating: [IPAddress] = []
            // There is no site yet, which is the only reason. A round may time out on a slow machine.
            let passes = (0..<60).contains { _ in selfCheck.runChecks(floating: &floating).reasons == [.starting] }
            #expect(passes)
            #expect(ListenerCheck.problem(changing: broken, to: initial) == nil)
            await apply(changed { $0.https.port = other.address.port }, to: web)
            #expect(daemonState.snapshot.httpProblem == nil)
            #expect(daemonState.snapshot.httpsProblem?.contains("stays on port \(initial.https.port)") == true)
            await apply(initial, to: web)
            #expect(daemonState.snapshot.httpsProblem == nil)
        }
    }

    @Test("a node that isn't serving yet is unhealthy as soon as it can't bind the new port, and until it can")
    func wrongPort() async throws {
        let other = try ListeningSocket.open(Self.loopback, port: Self.freePort())
        defer { other.close() }
        try await withWebService { web in
            await apply(changed { $0.http.port = other.address.port }, to: web)
            #expect(daemonState.snapshot.wrongPortReason(at: MonotonicClock.now()) != nil)
            await apply(initial, to: web)
            #expect(daemonState.snapshot.wrongPortReason(at: MonotonicClock.now()) == nil)
        }
    }

    @Test("a node can serve only the floating addresses that its listen addresses cover")
    func listenAddresses() {
        let floating = IPAddress.v4(0xC000_0215)
        let lists: [[IPAddress]] = [[], [floating], [.v4(0)], [Self.loopback], [.v6(0, 0)]]
        let results = lists.map { list in changed { $0.http.addresses = list }.http.listens(at: floating) }
        #expect(results == [true, true, true, false, false])
    }

    @Test("the check before a change names what stands in the way, and accepts the daemon's own ports")
    func listenerCheck() async throws {
        let other = try ListeningSocket.open(Self.loopback, port: Self.freePort())
        defer { other.close() }
        let taken = other.address.port
        func problem(_ change: (inout Configuration) -> Void) -> String? {
            ListenerCheck.problem(changing: initial, to: changed(change))
        }
        try await withWebService { _ in
            let cases: [(problem: String?, expected: String?)] = [
                (problem { $0.http.port = Self.freePort() }, nil),
                (problem { ($0.http.port, $0.https.port) = (initial.https.port, initial.http.port) }, nil),
                (problem { ($0.https.port, $0.https.isEnabled) = (taken, false) }, nil),
                (problem { $0.http.addresses = [] }, nil),
                (problem { $0.http.port = taken }, "port \(taken) is in use by another program"),
                (problem { $0.https.port = taken }, "port \(taken) is in use by another program"),
                (
                    problem { $0.https.port = initial.http.port },
                    "port \(initial.http.port) can't be used for both HTTP and HTTPS"
                ),
                (
                    problem { $0.http.port = initial.cluster.port + 1 },
                    "port \(initial.cluster.port + 1) is one that the nodes use to talk to each other"
                ),
                (problem { $0.http.addresses.append(.v4(0)) }, "the address 0.0.0.0 already includes 127.0.0.1"),
                (
                    problem { ($0.http.addresses, $0.floating.usesDHCP) = ([.v4(0xC000_0215)], false) },
                    "this machine doesn't have the address 192.0.2.21"
                ),
            ]
            for (problem, expected) in cases { #expect(problem == expected) }
        }
    }

    @Test("each request is logged with the settings that were in force for it")
    func accessLog() async throws {
        let folder = try TemporaryFolder()
        let (first, second) = (folder.file("first"), folder.file("second"))
        let log = try AccessLog(initial.http, daemonState: daemonState, logger: logger)
        let steps: [(destination: String, format: Configuration.HTTP.LogFormat)] = [
            ("off", .combined), (first, .combined), (second, .json), ("off", .json), (first, .json),
        ]
        for (index, step) in steps.enumerated() {
            await apply(changed { ($0.http.accessLog, $0.http.logFormat) = (step.destination, step.format) }, to: log)
            log.add(AccessLogEntry(time: 0, address: nil, request: "step\(index)", status: 200, bytes: 0))
        }
        log.flush()
        func entries(in path: String) throws -> [String] {
            try TestFiles.read(path).split(separator: "\n").map { line in
                let index = steps.indices.first { line.contains("step\($0)") } ?? -1
                return "\(index) \(line.hasPrefix("{") ? "json" : "combined")"
            }
        }
        #expect(try entries(in: first) == ["1 combined", "4 json"])
        #expect(try entries(in: second) == ["2 json"])
        withExtendedLifetime(folder) {}
    }

    @Test("the old certificate stays until the new source has one")
    func certificates() async throws {
        let folder = try TemporaryFolder()
        let context = try OperationFixture.makeContext(in: folder.path)
        let (daemonState, manager) = (context.daemonState, CertificateManager(DaemonInterfaces(parts: context)))
        daemonState.update { ($0.configuration, $0.jobs) = (initial, [manager]) }
        await manager.installCertificates()
        #expect(manager.installed.report?.source == .cluster)

        let own = changed { ($0.https.certificateFile, $0.https.keyFile) = (folder.file("chain"), folder.file("key")) }
        let files = SharedFiles(
            initial, store: SettingsStore(), sshKeyPath: nil, files: NodeFiles(directory: folder.path),
            daemonState: daemonState, logger: logger)
        await files.apply(own, store: SettingsStore())
        #expect(manager.installed.problem?.hasSuffix("The old one is used until then.") == true)
        #expect(daemonState.certificateStore.sslContext(for: Self.loopback) != nil)

        let issued = try CertificateAuthority(from: 1_700_000_000).issue(
            for: ["own.local"], [], during: 1_700_000_000..<Int64.max)
        try TestFiles.write(issued.chain, to: own.https.certificateFile)
        try TestFiles.write(issued.key, to: own.https.keyFile)
        // A certificate that couldn't be sent is served here, and sent again.
        for _ in 0..<2 {
            await confirmation { isSent in
                await files.sendChanges { edits in
                    if edits.map(\.key) == [.certificate] { isSent() }
                    return .notStored
                }
            }
        }
        #expect(manager.installed.report?.names == ["own.local"])
        #expect(manager.installed.problem == nil && daemonState.snapshot.sharedFileWarnings.count == 1)

        await files.apply(initial, store: SettingsStore())
        #expect(manager.installed.report?.source == .cluster)
        withExtendedLifetime(folder) {}
    }
}
