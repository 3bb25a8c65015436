import Alerting
import ControlAPI
import OperatorTools
import Testing
import Wire

@testable import MDNS

struct MDNSReportTests {
    @Test(
        "a line says how it stands with the name",
        arguments: [
            (.starting, "n.local: checking whether another device has this name"),
            (.published([.v4(0x0A00_0001)]), "n.local leads to 10.0.0.1, published by this node"),
            (
                .watching([.v4(0x0A00_0001), .v4(0x0A00_0002)]),
                "n.local leads to 10.0.0.1 and 10.0.0.2, published by the leader"
            ),
            (.watching([]), "n.local: no node publishes it right now"),
            (.conflict(with: [.v4(0x0A00_0063)]), "n.local is the name of another device (10.0.0.99)"),
            (
                .unavailable(.avahiNotRunning),
                "this node can't publish n.local: avahi-daemon isn't running (apt install avahi-daemon)"
            ),
            (.unavailable(.failed("no")), "this node can't publish n.local: no"),
        ] as [(MDNSStatus, String)])
    func name(status: MDNSStatus, line: String) {
        #expect(MDNSReport("n.local", status).text == line)
    }

    @Test("a machine with the cluster's name as its own is told so", arguments: ["bramble", "Bramble.lan", "pi"])
    func ownName(hostName: String) throws {
        let report = MDNSReport("bramble.local", .conflict(with: [.v4(0x0A00_0063)]), hostName: hostName)
        #expect(try #require(report.problem).hasPrefix("this machine itself is called bramble,") == (hostName != "pi"))
    }

    @Test("a name that another device has is a condition, and a warning of the check")
    func takenName() {
        #expect(MDNSReport("bramble", .conflict(with: [.v4(0x0A00_0064)])).condition?.code == .nameTaken)
        let finding = MDNSCheck.finding(MDNSReport(name: "bramble.local", state: .taken, problem: "rename it"))
        #expect(finding == Finding(severity: .warning, subject: "name", message: "rename it"))
    }
}
