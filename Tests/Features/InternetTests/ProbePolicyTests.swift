import HomeRecords
import Testing
import Wire

@testable import Internet

struct ProbePolicyTests {
    private func allows(_ address: String, link: String? = nil) throws -> Bool {
        let home = Home(
            publicKey: Array(repeating: 1, count: 32), name: "parents",
            addresses: [HomeAddress("11.0.0.9")].compactMap { $0 })
        return ProbePolicy.allows(
            try #require(IPAddress(address)), of: home, linkAddress: link.flatMap { IPAddress($0) },
            ownAddresses: ["11.9.9.9", "2a00:9::7"].compactMap { IPAddress($0) })
    }

    @Test(
        "private addresses and those of the probing home are never probed",
        arguments: [
            "10.0.0.1", "172.31.0.1", "192.168.1.1", "100.64.0.1", "127.0.0.1", "169.254.0.1", "0.0.0.0", "224.0.0.1",
            "255.255.255.255", "::1", "fe80::1", "fd00::1", "ff02::1", "::ffff:10.0.0.1", "64:ff9b::a00:1",
            "2002:a00:1::1", "11.9.9.9", "2a00:9::1", "2a00:9:0:1::1",
        ])
    func refused(address: String) throws { #expect(try !allows(address) && !allows(address, link: address)) }

    @Test("a home whose address is known can name no other of that family")
    func linkAddress() throws {
        #expect(try allows("11.0.0.1", link: "11.0.0.1") && allows("11.0.0.9", link: "11.0.0.1"))
        #expect(try !allows("11.0.0.2", link: "11.0.0.1") && !allows("2a00:2::1", link: "2a00:1::7"))
        #expect(try allows("2a00:1::250", link: "2a00:1::7") && allows("2a00:1::250", link: "11.0.0.1"))
    }

    @Test("each home has ten requests a minute")
    func rateLimit() {
        var policy = ProbePolicy()
        let admitted = (0..<12).map { policy.admit(from: HomeID(1), at: Instant.zero.advanced(by: .seconds($0))) }
        #expect(admitted == Array(repeating: true, count: 10) + [false, false])
        let other = policy.admit(from: HomeID(2), at: Instant.zero.advanced(by: .seconds(12)))
        let later = policy.admit(from: HomeID(1), at: Instant.zero.advanced(by: .seconds(60)))
        #expect(other && later)
    }

    @Test("a request has one address of each family, and results from other versions don't break it")
    func coding() throws {
        let request = ProbeRequest(host: HostName("example.org"), addresses: [.v4(1), .v6(1, 1)])
        #expect(try ProbeRequest(decoding: request.encoded + [7]) == request)
        #expect(throws: DecodeError.badValue) {
            try ProbeRequest(decoding: ProbeRequest(host: nil, addresses: [.v4(1), .v4(2)]).encoded)
        }
        let response = ProbeRequest.response([.serving]) + [1, 0x78] + ProbeRequest.response([.timedOut])
        #expect(request.results(in: response) == [.serving, .notProbed, .timedOut, .notProbed])
    }
}
