import Synchronization
import Testing
import Wire

@testable import Internet
@testable import Outside

/// What real routers do and miniupnpd in the lab doesn't.
struct UPnPRouterTests {
    private static let gateway = IPAddress.v4(0xC0A8_0101)
    private static let floating = IPAddress.v4(0xC0A8_01FA)
    private let mapping = PortMapping(externalPort: 80, internalPort: 8080)

    /// A router with one mapping, which anybody may replace or delete.
    private final class FakeRouter: Sendable {
        let entry: Mutex<[XMLTree]?>
        let writes = Mutex<[String]>([])
        let wantsPermanentLeases: Bool

        init(client: String? = nil, description: String = "", lease: Int = 0, wantsPermanentLeases: Bool = false) {
            self.wantsPermanentLeases = wantsPermanentLeases
            entry = Mutex(
                client.map {
                    [
                        XMLTree("NewInternalClient", $0), XMLTree("NewInternalPort", "8080"),
                        XMLTree("NewPortMappingDescription", description), XMLTree("NewLeaseDuration", "\(lease)"),
                    ]
                })
        }

        func respond(to request: DirectHTTPRequest) -> [UInt8]? {
            guard let action = XMLReader.parse(Array((request.body ?? "").utf8))?["Body"]?.children.first else {
                return nil
            }
            var result = XMLTree(action.name + "Response")
            func fault(_ code: Int) -> XMLTree { XMLTree("Fault", children: [XMLTree("errorCode", "\(code)")]) }
            if action.name == "GetSpecificPortMappingEntry" {
                if let entry = entry.withLock({ $0 }) { result.children = entry } else { result = fault(714) }
            } else if wantsPermanentLeases, action["NewLeaseDuration"]?.text != "0" {
                result = fault(725)
            } else {
                writes.withLock { $0.append(action.name) }
                entry.withLock { $0 = action.name == "AddPortMapping" ? action.children : nil }
            }
            return Array(XMLTree("Envelope", children: [XMLTree("Body", children: [result])]).serialized().utf8)
        }
    }

    private func client(of fake: FakeRouter) throws -> UPnPRouter {
        let url = try #require(GatewayURL("http://192.168.1.1:5000/ctl", gateway: Self.gateway))
        return UPnPRouter(service: UPnPService(type: "urn:x", controlURL: url), client: Self.floating) {
            fake.respond(to: $0)
        }
    }

    @Test(
        "another device's mapping is neither replaced nor removed", arguments: ["NAS", "Bramble other", "NAT-PMP 80"])
    func foreignMapping(description: String) async throws {
        let fake = FakeRouter(client: "192.168.1.5", description: description)
        let router = try client(of: fake)
        await #expect(throws: RouterError.portTaken(by: IPAddress("192.168.1.5"))) {
            try await router.add(mapping, owner: "ours")
        }
        try await router.remove(mapping, owner: "ours")
        #expect(fake.writes.withLock { $0 } == [])
    }

    @Test("a rule that the owner has made for the floating address counts, and stays")
    func manualRule() async throws {
        let fake = FakeRouter(client: "192.168.1.250", description: "my site")
        try await client(of: fake).add(mapping, owner: "ours")
        try await client(of: fake).remove(mapping, owner: "ours")
        #expect(fake.writes.withLock { $0 } == [])
    }

    @Test("the cluster's mapping moves to a new floating address")
    func movedAddress() async throws {
        let fake = FakeRouter(client: "192.168.1.99", description: "Bramble ours", lease: 500)
        try await client(of: fake).add(mapping, owner: "ours")
        #expect(fake.writes.withLock { $0 } == ["DeletePortMapping", "AddPortMapping"])
        #expect(fake.entry.withLock { $0?.contains(XMLTree("NewInternalClient", "192.168.1.250")) } == true)
    }

    @Test(
        "a lease is renewed after half of its time, or if it doesn't count down",
        arguments: [(600, 1), (301, 0), (300, 1), (0, 0)])
    func renewal(remaining: Int, writes: Int) async throws {
        let fake = FakeRouter(client: "192.168.1.250", description: "Bramble before", lease: remaining)
        try await client(of: fake).add(mapping, owner: "ours")
        #expect(fake.writes.withLock { $0.count } == writes)
    }

    @Test("a router that knows no leases gets a permanent mapping")
    func permanentLeases() async throws {
        let fake = FakeRouter(wantsPermanentLeases: true)
        try await client(of: fake).add(mapping, owner: "ours")
        #expect(fake.entry.withLock { $0?.contains(XMLTree("NewLeaseDuration", "0")) } == true)
    }

    @Test(
        "a search response can only name the gateway",
        arguments: [
            ("http://192.168.1.1:49000/igd.xml?a=1", true), ("http://192.168.1.2/igd.xml", false),
            ("http://router.example/igd.xml", false), ("http://192.168.1.1@192.168.1.2/", false),
            ("https://192.168.1.1/igd.xml", false),
        ])
    func location(url: String, isAccepted: Bool) {
        let response = Array("HTTP/1.1 200 OK\r\nST: x\r\nLocation:  \(url)\r\n\r\n".utf8)
        #expect((SSDP.location(in: response, gateway: Self.gateway) != nil) == isAccepted)
    }

    @Test("a description yields the connection services of both versions that are on the gateway")
    func services() throws {
        let services = [
            ("Layer3Forwarding:1", "/l3"), ("WANPPPConnection:1", "ppp"), ("WANIPConnection:1", "http://10.0.0.1/x"),
            ("WANIPConnection:2", "\n http://192.168.1.1:81/ip "),
        ].map {
            "<service><serviceType>urn:schemas-upnp-org:service:\($0)</serviceType><controlURL>\($1)</controlURL></service>"
        }
        let location = try #require(GatewayURL("http://192.168.1.1:5000/a.xml", gateway: Self.gateway))
        let found = UPnPService.all(
            in: Array("<root><device>\(services.joined())</device></root>".utf8), from: location)
        #expect(found.map { "\($0.controlURL.address.port)\($0.controlURL.path)" } == ["5000/ppp", "81/ip"])
    }
}
