import HTTPCore
import LinuxPlatform
import Testing
import Wire

@testable import BrambleDaemon
@testable import Settings

@Suite("Who sees the status")
struct TrustedClientsTests {
    /// What is seen from these addresses, directly.
    private static func seen(by texts: [String], _ insiders: TrustedClients) throws -> [Bool] {
        try texts.map { text in
            let address: IPAddress = try #require(IPAddress(text))
            return insiders.contains(ClientInfo(address: address))
        }
    }

    private static let local = [
        "127.0.0.1", "127.8.8.8", "::1", "10.0.0.1", "10.255.255.255", "172.16.0.1", "172.31.255.255", "192.168.178.20",
        "169.254.7.7", "fe80::1", "febf::1", "fd77::200", "fc00::1",
    ]
    private static let foreign = [
        "203.0.113.9", "2001:db8::9", "8.8.8.8", "9.255.255.255", "11.0.0.1", "172.15.255.255", "172.32.0.1",
        "192.167.0.1",
        "192.169.0.1", "100.64.0.7", "0.0.0.0", "::", "::2", "fec0::1", "fe00::1", "2a00::1", "::7f00:1",
    ]

    @Test("the machine itself, private and link-local addresses see it; addresses of the Internet don't")
    func byDefault() throws {
        let insiders = TrustedClients()
        #expect(try Self.seen(by: Self.local, insiders) == Self.local.map { _ in true })
        #expect(try Self.seen(by: Self.foreign, insiders) == Self.foreign.map { _ in false })
        #expect(!insiders.contains(ClientInfo(address: nil)))
    }

    @Test("whoever came through a proxy is no insider, wherever the proxy stands")
    func throughProxy() throws {
        var insiders = TrustedClients(audience: .local(extraNetworks: [IPNetwork(.v4(0), prefix: 0)]))
        for text in Self.local {
            #expect(!insiders.contains(ClientInfo(address: IPAddress(text), cameThroughProxy: true)), "\(text)")
        }
        insiders.audience = .everyone
        #expect(insiders.contains(ClientInfo(address: .v4(0x7F00_0001), cameThroughProxy: true)))
    }

    @Test("the node itself is one at any of its addresses, a floating one of the Internet too")
    func itself() {
        let address = IPAddress.v4(0xCB00_71FA)
        #expect(TrustedClients().contains(ClientInfo(address: address, isThisNode: true)))
        #expect(!TrustedClients().contains(ClientInfo(address: address)))
    }

    @Test("a network that the setting names is added, and the words open to all or close to all")
    func settings() throws {
        let added = TrustedClients(audience: .local(extraNetworks: [try #require(IPNetwork("100.64.0.0/10"))]))
        #expect(try Self.seen(by: ["100.64.0.7", "100.128.0.1", "10.0.0.1"], added) == [true, false, true])
        #expect(try Self.seen(by: Self.foreign, TrustedClients(audience: .everyone)).allSatisfy { $0 })
        #expect(try !Self.seen(by: Self.local, TrustedClients(audience: .nobody)).contains(true))
        #expect(!TrustedClients(audience: .nobody).contains(ClientInfo(address: .v4(0x7F00_0001), isThisNode: true)))
    }

    @Test("who may publish by HTTP is local, also if others see the status, and nobody may where nobody sees it")
    func uploads() throws {
        let added = try #require(IPNetwork("100.64.0.0/10"))
        for audience in [.everyone, .nobody, .local(extraNetworks: [added])] as [Configuration.HTTP.Audience] {
            let insiders = TrustedClients(audience: audience)
            for text in Self.local {
                #expect(insiders.mayPublish(ClientInfo(address: IPAddress(text))) == (audience != .nobody), "\(text)")
            }
            #expect(!Self.foreign.contains { insiders.mayPublish(ClientInfo(address: IPAddress($0))) })
            #expect(
                !insiders.mayPublish(ClientInfo(address: .v4(0x7F00_0001), isThisNode: true, cameThroughProxy: true)))
        }
    }

    private static func interface(
        _ addresses: [(String, Int)], isUp: Bool = true, isLoopback: Bool = false
    ) -> Interface {
        Interface(
            index: 2, name: "eth0", mac: nil, isUp: isUp, isLoopback: isLoopback,
            addresses: addresses.compactMap { text, prefix in
                IPAddress(text).map { Interface.Address(ip: $0, prefix: prefix) }
            })
    }

    @Test("the networks of the interfaces are the node's own, and a floating address tells of none")
    func ownNetworks() throws {
        let interfaces = [
            Self.interface([
                ("2001:db8:0:7::11", 64), ("203.0.113.11", 28), ("198.51.100.250", 32), ("2001:db8:1::250", 128),
            ]),
            Self.interface([("198.51.100.11", 24)], isUp: false), Self.interface([("192.0.2.1", 24)], isLoopback: true),
            Self.interface([("192.0.2.1", 0)]),
        ]
        let insiders = TrustedClients(networks: TrustedClients.networks(of: interfaces))
        let expected = [
            "2001:db8:0:7::9": true, "2001:db8:0:8::9": false, "203.0.113.9": true, "203.0.113.16": false,
            "198.51.100.250": false, "198.51.100.9": false, "192.0.2.9": false, "2001:db8:1::9": false,
        ]
        for (text, isInsider) in expected { #expect(try Self.seen(by: [text], insiders) == [isInsider], "\(text)") }
    }
}
