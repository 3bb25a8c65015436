import Synchronization
import Testing
import Wire

@testable import Outside

@Suite("The DNS client")
struct DNSClientTests {
    private static let name = "www.example.org"
    private static let text = DNSRecord(name: name, kind: .txt, content: .init("hello", type: .txt))

    /// The response to `query`, after `edit`.
    private static func response(to query: [UInt8], _ edit: (inout DNSMessage) -> Void) -> [UInt8] {
        guard var message = try? DNSTransport.Response(query).message else { return [] }
        message.flags |= DNSMessage.Flag.response
        edit(&message)
        return (try? DNSMessageEncoder.encode(message)) ?? []
    }

    private func client(_ resolvers: SocketAddress...) -> DNSClient {
        DNSClient(resolvers: resolvers, timeout: .seconds(300))
    }

    @Test("a lost query is repeated, and datagrams that don't match it are ignored")
    func mismatches() async throws {
        let count = Atomic(0)
        try await LoopbackServer.run(udp: { query in
            guard count.add(1, ordering: .relaxed).oldValue > 0 else { return [] }
            return [
                [1, 2, 3], query, Self.response(to: query) { $0.id &+= 1 },
                Self.response(to: query) { $0.questions[0].name = "other.example.org" },
                Self.response(to: query) { $0.answers = [Self.text] },
            ]
        }) { address in
            let answers = try await client(address).resolve(Self.name, kind: .txt).answers
            #expect(answers == [Self.text])
        }
    }

    @Test("a truncated response is fetched again over TCP")
    func fallback() async throws {
        try await LoopbackServer.run { query in
            let bytes = Self.response(to: Array(query.dropFirst(2))) { $0.answers = [Self.text] }
            return [[0], [UInt8(bytes.count)], bytes]
        } udp: { query in
            [Self.response(to: query) { $0.flags |= DNSMessage.Flag.truncated }]
        } _: { address in
            let answers = try await client(address).resolve(Self.name, kind: .txt).answers
            #expect(answers == [Self.text])
        }
    }

    @Test("after a server failure, the next server is asked")
    func nextServer() async throws {
        try await LoopbackServer.run(udp: { [Self.response(to: $0) { $0.flags |= 2 }] }) { failing in
            try await LoopbackServer.run(udp: { [Self.response(to: $0) { $0.answers = [Self.text] }] }) { working in
                let answers = try await client(failing, working).resolve(Self.name, kind: .txt).answers
                #expect(answers == [Self.text])
                // It isn't authoritative.
                await #expect(throws: DNSQueryError.self) {
                    try await client().query(Self.name, kind: .txt, servers: [working])
                }
            }
        }
    }

    @Test("a silent server is a timeout", arguments: [false, true])
    func silence(usesTCP: Bool) async throws {
        try await LoopbackServer.run(tcp: { _ in [] }) { address in
            await #expect(throws: DNSQueryError("the name server \(address) doesn't answer")) {
                try await DNSTransport.exchange(
                    DNSMessage(), with: address, usesTCP: usesTCP, timeout: .milliseconds(100))
            }
        }
    }

    @Test("the zone of an alias is that of its own name, not of its target")
    func zone() async throws {
        let answers: [String: [DNSRecord]] = [
            Self.name: [
                DNSRecord(name: Self.name, kind: .cname, content: .name("example.net")),
                DNSRecord(name: "example.net", kind: .ns, content: .name("ns.example.net")),
            ],
            "example.org": [DNSRecord(name: "example.org", kind: .ns, content: .name("ns.example.org"))],
            "ns.example.org": [DNSRecord(name: "ns.example.org", kind: .a, content: .init("192.0.2.1", type: .a))],
        ]
        try await LoopbackServer.run(udp: {
            [Self.response(to: $0) { $0.answers = answers[$0.questions[0].name] ?? [] }]
        }
        ) { address in
            let zone = try await client(address).zone(of: "a." + Self.name)
            #expect(zone.name == "example.org" && "\(zone.servers)" == "[[192.0.2.1:53]]")
        }
    }

    @Test("resolv.conf names the resolvers")
    func resolvers() {
        let text = "# nameserver 192.0.2.9\nsearch lan\nnameserver\t192.0.2.1\nnameserver 2001:db8::1 # second\n"
        #expect(DNSClient.resolvers(in: text).map(\.description) == ["192.0.2.1:53", "[2001:db8::1]:53"])
    }

    @Test("the system's resolver finds localhost")
    func localhost() async {
        #expect(await HostResolver.addresses(of: "localhost").contains(.v4(0x7F00_0001)))
    }
}
