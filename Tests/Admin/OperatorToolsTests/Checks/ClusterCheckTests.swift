import Alerting
import LinuxPlatform
import Membership
import Testing
import Wire

@testable import ControlAPI
@testable import OperatorTools
@testable import Settings
@testable import TestSupport

@Suite("What the check knows of the other nodes")
struct ClusterCheckTests {
    private let address = IPAddress.v4(0xC0A8_0115)

    @Test("a running daemon knows where the others are that live, and this node's own address is none of them")
    func fromDaemon() {
        let configuration = Configuration(nodeName: "pi")
        var report = SampleReports.healthy
        #expect(
            ClusterChecks.peerNamesByAddress(report, configuration) == [address: "pi-oak", .v4(0xC0A8_0117): "pi-ash"])
        report.cluster.members[0].state = .dead
        #expect(ClusterChecks.peerNamesByAddress(report, configuration) == [.v4(0xC0A8_0117): "pi-ash"])
    }

    @Test("a MAC address or a name that another cluster has is reported with the daemon's advice")
    func secondCluster() {
        var report = SampleReports.healthy
        report.conditions = [Condition(.macConflict, "192.168.1.250", message: "Set router_id.")]
        #expect(ClusterChecks.findings(report).map(\.message) == ["Set router_id."])
    }

    @Test(
        "Wi-Fi is no fault of load sharing", arguments: [("wlan0 is a Wi-Fi interface", true), ("a firewall", false)])
    func sharing(problem: String, isGood: Bool) {
        var report = SampleReports.healthy
        report.sharing = SharingStatus(nodes: [], problem: problem)
        let finding = LoadSharingCheck.finding(report, Configuration(nodeName: "pi"))
        #expect(finding?.severity == (isGood ? .good : .warning))
    }

    @Test("without a daemon, the disk knows where they were heard last")
    func fromDisk() throws {
        let directory = try TemporaryFolder()
        var configuration = Configuration(nodeName: "pi")
        configuration.node.dataDirectory = directory.path
        let place = SocketAddress(ip: address, port: 7373)
        try NodeFiles(directory: directory.path).save([
            KnownPeer(id: NodeID(high: 1, low: 1), lastAddress: place, name: "pi-oak"),
            KnownPeer(
                id: NodeID(high: 2, low: 1), lastAddress: SocketAddress(ip: .v4(1), port: 7373), name: "gone",
                forgottenIncarnation: Incarnation(bootCounter: 1, salt: 1, counter: 1)),
        ])
        #expect(ClusterChecks.peerNamesByAddress(nil, configuration) == [address: "pi-oak"])
    }
}
