import Alerting
import Releases
import Wire

@testable import ControlAPI
@testable import MDNS

/// Status reports for tests. `oak`, `elm` and `ash` are the IDs of their nodes.
enum SampleReports {
    static let oak = "3f2a91bc00000000000000000000000a"
    static let elm = "7c11d0e200000000000000000000000b"
    static let ash = "b04e55aa00000000000000000000000c"

    static func member(
        _ id: String, _ name: String, _ address: String, _ state: MemberStatus.State = .alive, isSelf: Bool = false
    ) -> MemberStatus {
        MemberStatus(
            id: id, name: name, address: address, state: state, sinceSeconds: 7500, isServing: state == .alive,
            isDraining: false, release: "a1b2c3d4e5f60718", isSelf: isSelf)
    }

    /// Three healthy nodes. pi-oak is the leader, and the report comes from pi-elm.
    static var healthy: StatusReport {
        StatusReport(
            CoreStatus(
                node: NodeStatus(
                    id: elm, short: "7c11d0e2", name: "pi-elm", version: "0.1.0", uptimeSeconds: 7560, signal: "member",
                    isDraining: false),
                cluster: ClusterStatus(
                    keyFingerprint: "8d50-d458-c55f-54e1",
                    members: [
                        member(oak, "pi-oak", "192.168.1.21:7373"),
                        member(elm, "pi-elm", "192.168.1.22:7373", isSelf: true),
                        member(ash, "pi-ash", "192.168.1.23:7373"),
                    ]),
                floating: [
                    FloatingStatus(
                        address: "192.168.1.250", routerID: 51, state: .backup, holderID: oak, holderName: "pi-oak",
                        priority: 100, intervalMilliseconds: 20,
                        transitions: [
                            .init(from: .initialize, to: .backup, reason: "this node can serve", agoSeconds: 7499)
                        ])
                ],
                site: SiteStatus(
                    release: String(repeating: "a1b2c3d4", count: 8), files: 12, bytes: 345_678,
                    activatedSecondsAgo: 7555),
                health: HealthStatus(serving: true, reasons: []), drops: DroppedDatagramStatus([:]),
                http: WebServerStatus(port: 80, requests: 1234, openConnections: 3),
                lights: LightStatus(output: "gpio"),
                realTime: true, warnings: []))
    }

    /// Some of the site's files are not served.
    static var withSkippedFiles: StatusReport {
        var skipped = SkipSummary()
        for number in 1...7 { skipped.add(SkippedFile(path: "private/\(number).html", reason: .unreadable(13))) }
        skipped.add(SkippedFile(path: "shared", reason: .symlinkOutsideSite))
        for name in [".env", ".git", "docs/.DS_Store"] { skipped.add(SkippedFile(path: name, reason: .hidden)) }
        var report = healthy
        let status = SkippedFilesStatus(skipped)
        report.site.skippedFiles = status
        report.conditions = [Condition(.filesSkipped, message: status.warning ?? "")]
        return report
    }

    /// The status LEDs are off for the night.
    static var duringQuietHours: StatusReport {
        var report = healthy
        (report.lights.quiet, report.lights.clock) = ("22:00-07:00", "23:14 CET")
        report.lights.quietUntil = "07:00"
        return report
    }

    /// Quiet hours are configured, but have not begun.
    static var beforeQuietHours: StatusReport {
        var report = healthy
        (report.lights.quiet, report.lights.clock) = ("22:00-07:00", "21:14 UTC")
        return report
    }

    /// Quiet hours are configured, but the clock is not synchronized yet.
    static var withoutClock: StatusReport {
        var report = healthy
        report.lights.quiet = "22:00-07:00"
        report.lights.isWaitingForClock = true
        return report
    }

    /// Another device has the cluster's mDNS name.
    static var withMDNSConflict: StatusReport {
        var report = healthy
        let name = MDNSReport(
            name: "bramble.local", state: .taken, addresses: ["192.168.1.99"],
            problem: "another device (192.168.1.99) is already called bramble.local. The site still works at the "
                + "floating address, but not under this name. Set another name in [floating] mdns on every node, or rename "
                + "that device")
        report[.mdns] = name
        report.conditions = [Condition(.nameTaken, name.name, message: name.problem ?? "").with(\.sinceSeconds, 300)]
        return report
    }

    /// Four nodes, two of which have Raspberry Pi OS's default host name.
    static var withDuplicateNames: StatusReport {
        var report = healthy
        report.cluster.members[0].name = "raspberrypi"
        report.cluster.members[1].name = "raspberrypi"
        report.floating[0].holderName = "raspberrypi"
        report.cluster.members[2].name = "pi-10"
        report.cluster.members.append(member("c0ffee0000000000000000000000000d", "pi-9", "192.168.1.24:7373"))
        return report
    }

    /// In standard VRRP mode, a router outside the cluster holds the floating address.
    static var withForeignHolder: StatusReport {
        var report = healthy
        report.floating[0].holderID = nil
        report.floating[0].holderName = nil
        report.floating[0].holderAddress = "192.168.1.9"
        return report
    }

    /// The leader has died, nobody holds the address, and this node cannot serve.
    static var leaderless: StatusReport {
        var report = healthy
        report.cluster.members[0].state = .dead
        report.cluster.members[2].state = .suspect
        report.floating[0].holderID = nil
        report.floating[0].holderName = nil
        report.floating[0].state = .initialize
        report.health = HealthStatus(serving: false, reasons: ["the store cannot be read: Input/output error"])
        report.node.signal = "cannot_serve"
        report.site = SiteStatus(files: 0, bytes: 0, problem: "the directory /var/lib/bramble/site is empty")
        report.warnings = ["2 members are gone since a minute. Check the cable between this node and the switch."]
        report.drops = DroppedDatagramStatus(["unproven": 10, "other_cluster": 200, "replayed": 0])
        report.realTime = false
        report.lights = LightStatus(output: "off", problem: "no GPIO chip is here")
        return report
    }

    /// Two addresses with two holders, IPv6, a draining node and one that left.
    static var withTwoHolders: StatusReport {
        var report = healthy
        report.cluster.members[1].address = "[2001:db8::22]:7373"
        report.cluster.members[1].isDraining = true
        report.cluster.members[2].state = .left
        var second = report.floating[0]
        second.address = "2001:db8::250"
        second.holderID = elm
        second.holderName = "pi-elm"
        second.state = .active
        report.floating.append(second)
        return report
    }

    /// A daemon that can't start.
    static var startupBlocked: StatusReport {
        let problem = "bramble.toml:5: [floating] interval = \"5ms\": must be 10 ms to 40.95 s"
        return StatusReport(
            CoreStatus(
                node: NodeStatus(
                    id: "", short: "", name: "pi-oak", version: Version.current, uptimeSeconds: 0,
                    signal: "cannot_serve",
                    isDraining: false),
                cluster: ClusterStatus(members: []), floating: [], site: SiteStatus(files: 0, bytes: 0),
                health: HealthStatus(serving: false, reasons: [problem]), drops: DroppedDatagramStatus([:]),
                http: WebServerStatus(port: 80, requests: 0, openConnections: 0), lights: LightStatus(output: "auto"),
                realTime: false, warnings: []))
    }

    /// A lone node without a key, floating address or site. Its name contains a terminal escape sequence.
    static var unconfigured: StatusReport {
        var report = healthy
        report.cluster = ClusterStatus(
            keyFingerprint: nil, members: [member(elm, "pi\u{1B}[2Jelm", "192.168.1.22:7373", isSelf: true)])
        report.cluster.members[0].release = nil
        report.floating = []
        report.site = SiteStatus(files: 0, bytes: 0)
        report.http = WebServerStatus(port: 80, requests: 1, openConnections: 1)
        return report
    }
}
