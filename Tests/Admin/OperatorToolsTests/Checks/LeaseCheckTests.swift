import ControlAPI
import DHCP
import NodeCore
import Testing
import Wire

@testable import LinuxPlatform
@testable import OperatorTools
@testable import Settings
@testable import TestSupport

@Suite("Where an address is asked for, and whether it would be given")
struct LeaseCheckTests {
    private static func interface(
        _ index: UInt32, _ name: String, _ addresses: [(String, Int)], isRunning: Bool = true, hasMAC: Bool = true
    ) -> Interface {
        Interface(
            index: index, name: name, mac: hasMAC ? MACAddress(bytes: [2, 0, 0, 0, 0, UInt8(index)]) : nil,
            isRunning: isRunning,
            addresses: addresses.compactMap { text, prefix in
                IPAddress(text).map { Interface.Address(ip: $0, prefix: prefix) }
            })
    }

    @Test("the interface has a link, an Ethernet address and an IPv4 network; the first of several is taken")
    func chooses() {
        let unfit = [
            Self.interface(2, "nolink0", [("10.0.0.1", 24)], isRunning: false),
            Self.interface(3, "noeth0", [("10.0.0.1", 24)], hasMAC: false),
            Self.interface(4, "noaddr0", []), Self.interface(5, "six0", [("2001:db8::1", 64)]),
            Self.interface(6, "host0", [("10.0.0.1", 32)]), Self.interface(7, "self0", [("169.254.3.4", 16)]),
        ]
        #expect(DHCPInterfaceSelector.choose(named: nil, among: unfit) == nil)
        let fit = [Self.interface(9, "second0", [("10.0.0.9", 24)]), Self.interface(8, "first0", [("10.0.0.8", 24)])]
        #expect(DHCPInterfaceSelector.choose(named: nil, among: unfit + fit)?.name == "first0")
        #expect(DHCPInterfaceSelector.choose(named: "second0", among: unfit + fit)?.name == "second0")
        #expect(DHCPInterfaceSelector.choose(named: "six0", among: unfit + fit) == nil)
    }

    @Test("a bridge to the LAN is preferred to Wi-Fi, and a container bridge isn't")
    func bridges() {
        var radio = Self.interface(2, "wlan0", [("10.0.0.2", 24)])
        radio.medium = .wireless
        let others = [radio, Self.interface(3, "docker0", [("172.17.0.1", 16)])]
        let bridge = Self.interface(4, "br0", [("10.0.0.4", 24)])
        #expect(DHCPInterfaceSelector.choose(named: nil, among: others)?.name == "wlan0")
        #expect(DHCPInterfaceSelector.choose(named: nil, among: others + [bridge])?.name == "br0")
    }

    @Test(
        "each outcome is a finding that says what to do",
        arguments: [
            (LeaseCheck.Outcome.leased("10.0.0.100"), Finding.Severity.good, "10.0.0.100"),
            (.offered(0x0A00_0064, by: 0x0A00_00C8), .good, "the DHCP server 10.0.0.200 offers 10.0.0.100"),
            (.noResponse(on: "eth0"), .warning, "no DHCP server answers on eth0"),
            (.unusableOffer(.usedByNode(0x0A00_0001)), .problem, "a node's own address"),
            (.noInterface, .warning, "no interface has both a link and an IPv4 address"),
            (.interfaceNotFound("eth9", available: "eth0 is there"), .problem, "no interface named eth9"),
            (.systemError("no permission"), .warning, "no permission"),
        ])
    func findings(outcome: LeaseCheck.Outcome, severity: Finding.Severity, words: String) {
        #expect(LeaseCheck.finding(outcome).message.contains("none is set"))
        let finding = LeaseCheck.finding(outcome, staticAddresses: [.v4(1)])
        #expect(!finding.message.contains("none is set"))
        #expect(finding.severity == severity && finding.message.contains(words))
        #expect(severity == .good || (finding.advice != nil && finding.unaffected != nil))
    }

    @Test("the address that a server gives has the VRID after those of the addresses that are named")
    func routerID() {
        var floating = Configuration.Floating()
        #expect(floating.leasedRouterID == 51)
        floating.addresses = [.v4(1), .v4(2)]
        #expect(floating.leasedRouterID == 53)
        floating.usesDHCP = false
        #expect(floating.leasedRouterID == nil)
    }

    @Test("what is kept of a lease is read again, and two damaged copies are as good as none")
    func files() throws {
        let place = try TemporaryFolder()
        defer { withExtendedLifetime(place) {} }
        let files = NodeFiles(directory: place.path)
        #expect(files.loadLease() == nil)
        try TestFiles.write("version 7\nidentity \(String(repeating: "ab", count: 16))\n", to: place.file("lease"))
        let read = try #require(files.loadLease())
        #expect(read.version == 7 && !read.isLive)
        try files.save(read)
        #expect(files.loadLease() == read)
        try TestFiles.write("\0\0\0", to: place.file("lease"))
        #expect(files.loadLease() == read)
        try TestFiles.write("\0\0\0", to: place.file("lease.copy"))
        #expect(files.loadLease() == nil)
    }
}
