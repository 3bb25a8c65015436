import Alerting
import Balancing
import ClusterState
import Deploying
import FeatureKit
import HomeRecords
import JobCoordination
import LinuxPlatform
import Logging
import Membership
import Synchronization
import Publishing
import Testing
import Wire

@testable import Alerts
@testable import Apps
@testable import BrambleDaemon
@testable import ControlAPI
@testable import MDNS
@testable import NodeCore
@testable import Releases
@testable import Settings

/// The conditions that have no row in `Tests/Lab/conditions`.
@Suite("Which state of the daemon leads to which condition")
struct ConditionCollectorTests {
    private static let (oak, elm) = (NodeID(high: 1, low: 0), NodeID(high: 2, low: 0))
    private static let ip = IPAddress.v4(0x0A00_0064)
    private let now = Instant.zero.advanced(by: .seconds(30))

    /// The state of a lone node that has run for a while.
    private func snapshot(fault: Health.Reason? = nil) -> DaemonState.Snapshot {
        var random = SeededGenerator(seed: 1)
        let configuration = Node.Configuration(
            name: "oak", httpPort: 80, sealingKeys: SealingKeys(ClusterKey(using: &random)),
            floatingAddresses: fault == nil ? [] : [FloatingAddress(ip: Self.ip, virtualRouterID: 51)])
        var node = Node(
            configuration, session: Session(node: Self.oak, bootCounter: 2, salt: 3),
            linkSecret: [UInt8](repeating: 1, count: 32), known: [], random: random, at: .zero)
        _ = node.update(health: .healthy, faults: fault.map { [Self.ip: $0] } ?? [:], release: 1, at: .zero)
        while node.nextDeadline <= now { _ = node.deadlineReached(at: node.nextDeadline) }
        var snapshot = DaemonState.Snapshot()
        (snapshot.node, snapshot.nodeUpdatedAt) = (node.snapshot, now)
        return snapshot
    }

    private func codes(_ change: (inout DaemonState.Snapshot) -> Void) -> [Condition.Code] {
        var snapshot = snapshot()
        change(&snapshot)
        return StatusBuilder.report(snapshot, at: now).problemList.map(\.code)
    }

    /// The codes that are reported with the job that `change` returns.
    private func jobCodes(_ change: (any FeatureContext, inout DaemonState.Snapshot) throws -> any Job) throws
        -> [Condition.Code]
    {
        let folder = try TemporaryFolder()
        defer { withExtendedLifetime(folder) {} }
        var snapshot = snapshot()
        let job = try change(DaemonInterfaces(parts: OperationFixture.makeContext(in: folder.path)), &snapshot)
        snapshot.jobs = [job]
        return StatusBuilder.report(snapshot, at: now).problemList.map(\.code)
    }

    private func peer(_ state: Member.State = .alive, isServing: Bool = true) -> Member {
        var info = MemberInfo(name: "elm")
        (info.isServing, info.sharesSettings, info.canBeWorker) = (isServing, true, true)
        return Member(
            session: Session(node: Self.elm, bootCounter: 1, salt: 1), address: nil, state: state,
            incarnation: Incarnation(bootCounter: 1, salt: 1, counter: 0), info: info, since: .zero)
    }

    private func records<Value>(_ value: Value, _ key: RecordKey<Value>) -> SharedRecords {
        var replica = RecordReplica(node: Self.oak, keyFingerprint: 1)
        replica.write(value, to: key)
        return replica.records
    }

    @Test func warningsOfTheSiteFolderLastWhileItsReleaseIsLive() {
        let site = ServedReleaseInfo(release: "a", fileCount: 1, byteCount: 1, activatedAt: .zero)
        #expect(codes { ($0.site, $0.folderWarnings) = (site, ["a": ["No."]]) } == [.siteContent])
        #expect(codes { ($0.site, $0.folderWarnings) = (site, ["b": ["No."]]) } == [])
    }

    @Test func faultsOfThisNode() {
        #expect(codes { _ in } == [])
        #expect(codes { $0.nodeUpdatedAt = .zero } == [.nodeHangs])
        #expect(codes { $0.sharedFileWarnings = ["No."] } == [.sharedFile])
        #expect(codes { $0.faults = ["No."] } == [.nodeFault])
        #expect(codes { $0.node?.health.cannotWrite = true } == [.cardReadOnly])
        #expect(codes { $0.limitations = ["No."] } == [.nodeLimited])
        #expect(codes { $0.node?.siteAccess = .settingsDamaged } == [.settingsDamaged])
        let weak = records(HardwareProblems([.undervoltage]), .hardware(of: Self.oak))
        #expect(codes { $0.node?.records = weak } == [.undervoltage])
    }

    @Test func onlyFilesThatWereMeantToBeServedAreMissing() {
        var site = ServedReleaseInfo(release: "", fileCount: 1, byteCount: 1, activatedAt: .zero)
        site.skippedFiles.add(SkippedFile(path: ".git", reason: .hidden))
        #expect(codes { $0.site = site } == [])
        site.skippedFiles.add(SkippedFile(path: "a.html", reason: .unreadable(13)))
        #expect(codes { $0.site = site } == [.filesSkipped])
    }

    @Test(arguments: [
        (ClusterProblem.isolated, Member.State?.some(.dead), [Condition.Code.isolated]),
        (.duplicateIdentity, nil, [.duplicateCard]), (.versionMismatch(elm, isNewer: true), .alive, [.oldVersion]),
        (.unreadable(.otherKey), nil, [.foreignTraffic]), (.unreadable(.otherKey), .alive, []),
        (.hung(elm), .dead, [.nodeGone]), (.releaseMismatch(oak, isOwn: true), .alive, [.releaseBehind]),
    ])
    func faultsBetweenNodes(problem: ClusterProblem, peerState: Member.State?, expected: [Condition.Code]) {
        let found = codes {
            $0.node?.problems = [.init(problem: problem, text: problem.text(), since: .zero)]
            if let peerState { $0.node?.members.append(peer(peerState)) }
        }
        #expect(found == expected)
    }

    @Test func aPeerIsReportedWithoutItsHelp() throws {
        var node = try #require(snapshot().node)
        node.members.append(peer(isServing: false))
        let earlier = ConditionCollector(snapshot(), node, at: .zero)
        #expect(earlier.list.shown.isEmpty)
        #expect(codes { ($0.node, $0.conditionTracker) = (node, earlier.tracker) } == [.notServing])
        let lagging = codes {
            $0.node?.members.append(peer())
            $0.node?.settingsLaggingPeers = [Self.elm]
        }
        #expect(lagging == [.settingsDiffer])
    }

    @Test func aNodeThatRestartsForAnUpdateIsExpectedBack() throws {
        var node = try #require(snapshot().node)
        node.members.append(peer(.left))
        let updating = node.condition(.updating, of: Self.elm, "")
        #expect(
            [[], [updating]].map { MemberConditions(node, others: $0, at: now).all.map(\.isExpected) } == [
                [false], [true],
            ])
    }

    @Test func anAddressThatNobodyCanHoldIsOneOutage() {
        #expect(codes { $0.node?.addressProblems = [.notHeld(Self.ip, rival: nil)] } == [.addressDown])
        let found = StatusBuilder.report(snapshot(fault: .cannotClaim("no")), at: now).problemList
        #expect(found.map(\.code) == [.addressUnusable] && found.map(\.severity) == [.outage])
    }

    @Test func settingsThatDontGoTogether() {
        let file = Configuration.parse("", file: "bramble.toml", hostName: "oak")
        let values = ["a", "b"].map { (key: SettingKey(["app", $0]), value: "{ path = \"/a\", port = 8000 }") }
        let resolved = ResolvedConfiguration(file: file, values: values)
        #expect(
            codes { $0.settingsWarnings.update(resolved, file: file, store: SettingsStore()) } == [.settingsConflict])
    }

    @Test func aTargetThatTakesNoAlerts() throws {
        let found = try jobCodes { context, state in
            state.configuration.alerts.targets = [AlertTarget(name: "phone", url: "https://example.org/")]
            state.node?.records = records(DeliveryFailure("No."), RecordKey("phone"))
            return AlertJob(context)
        }
        #expect(found == [.alertDelivery])
    }

    @Test func anAppThatNoLongerAnswers() throws {
        let found = try jobCodes { context, _ in
            let job = try #require(AppsFeature.makeJobs(context).first(AppJob.self))
            job.monitor.state.withLock {
                $0.everHealthy = ["shop"]
                $0.reports["shop"] = UpstreamReport(app: "shop", problem: .connectionRefused)
            }
            job.monitor.reportStatus()
            return job
        }
        #expect(found == [.appStopped])
    }

    @Test func aNameThatAnotherDeviceHas() throws {
        let found = try jobCodes { context, state in
            let job = MDNSService(state.configuration, logger: context.logger)
            job.current.withLock { $0 = ("bramble", .conflict(with: [Self.ip])) }
            return job
        }
        #expect(found == [.nameTaken])
    }

    @Test func apps() {
        var app = AppStatus(name: "shop", routes: [], port: 1, upstreams: [])
        app.unconfiguredNodes = ["elm"]
        #expect(AppConditions(app: app, awaitsUpload: false).all.map(\.code) == [.appMissing])
    }

    @Test func aWarningOfAnOlderDaemonCounts() {
        var report = StatusBuilder.report(snapshot(), at: now)
        (report.conditions, report.warnings) = (nil, ["No."])
        #expect(report.problemList.map(\.code) == [.unknown])
    }
}
