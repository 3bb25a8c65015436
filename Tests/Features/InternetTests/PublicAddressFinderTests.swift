import LinuxPlatform
import Synchronization
import Testing
import Wire

@testable import Internet

struct PublicAddressFinderTests {
    private static let stun = (1...3).map { AddressSource.stun(host: "stun\($0)", port: 3478) }
    private static let echo = ["https://a.example", "https://b.example"].compactMap { WebOrigin($0) }
        .map(AddressSource.echo)
    private static let all = stun + [.router, .linkedHome] + echo
    private let old = IPAddress.v4(0x0B00_0001)
    private let new = IPAddress.v4(0x0B00_0002)
    private let wrong = IPAddress.v4(0x0B00_0003)

    private static func answers(_ sources: [AddressSource], _ address: IPAddress) -> [AddressSource: IPAddress] {
        Dictionary(uniqueKeysWithValues: sources.map { ($0, address) })
    }

    private final class Log: Sendable { let asked = Mutex<[AddressSource]>([]) }

    /// Runs one check, and returns the sources that were asked.
    @discardableResult
    private func check(_ finder: inout PublicAddressFinder, _ answers: [AddressSource: IPAddress]) async
        -> [AddressSource]
    {
        let log = Log()
        await finder.check { source in
            log.asked.withLock { $0.append(source) }
            let server = (Self.stun + Self.echo).firstIndex(of: source).map { IPAddress.v4(UInt32($0)) }
            return answers[source].map { AddressObservation(source, server: server, address: $0) }
        }
        return log.asked.withLock { $0 }
    }

    @Test("a known address costs one request per check, to each source in turn")
    func rotation() async {
        var finder = PublicAddressFinder(sources: Self.all)
        let answers = Self.answers(Self.all, old)
        #expect(Set(await check(&finder, answers)).isDisjoint(with: Self.echo))
        for source in Self.stun + [.router, Self.stun[0]] { #expect(await check(&finder, answers) == [source]) }
        #expect(finder.address == old && finder.isConfirmed && finder.intervalsUntilNextCheck == 1)
    }

    @Test("one source can't change the address, even if all others are silent", arguments: all)
    func oneWrongAnswer(from liar: AddressSource) async {
        var finder = PublicAddressFinder(sources: Self.all)
        await check(&finder, [liar: wrong])
        #expect(finder.address == nil)
        for _ in 0..<6 { await check(&finder, Self.answers(Self.all, old).merging([liar: wrong]) { $1 }) }
        #expect(finder.address == old)
        await check(&finder, [liar: wrong])
        #expect(finder.address == old && !finder.isConfirmed)
    }

    @Test("a source that repeats the old address delays a change by one check at most", arguments: all)
    func staleAnswer(from stale: AddressSource) async {
        var finder = PublicAddressFinder(sources: Self.all)
        await check(&finder, Self.answers(Self.all, old))
        for _ in 0..<2 { await check(&finder, Self.answers(Self.all, new).merging([stale: old]) { $1 }) }
        #expect(finder.address == new)
    }

    @Test("web servers step in where STUN is blocked, and are asked half as often")
    func echoServers() async {
        var finder = PublicAddressFinder(sources: Self.all)
        await check(&finder, Self.answers(Self.echo, old))
        #expect(finder.address == old && finder.intervalsUntilNextCheck == 2)
    }

    @Test("checks back off while servers disagree, but not while the line is down")
    func backoff() async {
        var finder = PublicAddressFinder(sources: Self.all)
        var intervals: [Int] = []
        for answers in Array(repeating: [Self.stun[0]: old], count: 5) + [[.router: old]] {
            await check(&finder, answers)
            intervals.append(finder.intervalsUntilNextCheck)
        }
        #expect(intervals == [1, 2, 4, 8, 8, 1])
    }

    @Test("a tie, private addresses and two names of one server agree on nothing")
    func noAgreement() {
        func votes(_ addresses: [IPAddress], server: IPAddress? = nil) -> [AddressObservation] {
            zip(Self.all, addresses).map { AddressObservation($0, server: server, address: $1) }
        }
        #expect(votes([old, old, new, new]).agreedAddress == nil)
        #expect(votes([old, old, new, new, new]).agreedAddress == new)
        #expect(votes([old, old], server: wrong).agreedAddress == nil)
        #expect(votes([.v4(0x6440_0002), .v4(0x6440_0002)]).agreedAddress == nil)
    }

    @Test("IPv6 uses a floating address of the current prefix, and else a stable one of the node")
    func ipv6() throws {
        func ip(_ text: String) throws -> IPAddress { try #require(IPAddress(text)) }
        let addresses: [Interface.Address] = [
            .init(ip: try ip("fd00::7"), prefix: 64), .init(ip: try ip("2a00:1::aaaa"), prefix: 64, isTemporary: true),
            .init(ip: try ip("2a00:2::7"), prefix: 64, isDeprecated: true), .init(ip: try ip("2a00:1::7"), prefix: 64),
        ]
        func choice(floating: [String], listening: [String] = []) throws -> String? {
            IPv6Selection.address(
                floating: try floating.map(ip),
                interfaces: [Interface(index: 2, name: "eth0", mac: nil, addresses: addresses)],
                listening: try listening.map(ip))?.description
        }
        #expect(try choice(floating: ["192.168.1.250", "fd00::250", "2a00:1::250"]) == "2a00:1::250")
        #expect(try choice(floating: ["2a00:2::250"]) == "2a00:1::7")
        #expect(try choice(floating: [], listening: ["0.0.0.0"]) == nil)
    }

    @Test("STUN reads the sample response of RFC 5769, and no response to another request")
    func stunSample() throws {
        let response: [UInt8] =
            [0x01, 0x01, 0x00, 0x1C, 0x21, 0x12, 0xA4, 0x42]
            + [0xB7, 0xE7, 0xA7, 0x01, 0xBC, 0x34, 0xD6, 0x86, 0xFA, 0x87, 0xDF, 0xAE, 0x80, 0x22, 0x00, 0x0B]
            + Array("test vector ".utf8) + [0x00, 0x20, 0x00, 0x08, 0x00, 0x01, 0xA1, 0x47, 0xE1, 0x12, 0xA6, 0x43]
        let binding = STUNBinding(id: (0xB7E7_A701_BC34_D686, 0xFA87_DFAE))
        #expect(try binding.mappedAddress(in: response).description == "192.0.2.1")
        #expect(throws: DecodeError.badValue) { try STUNBinding().mappedAddress(in: response) }
        #expect(throws: DecodeError.badValue) { try binding.mappedAddress(in: response.dropLast()) }
    }
}
