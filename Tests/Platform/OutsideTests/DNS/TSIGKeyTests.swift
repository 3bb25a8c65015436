import Testing
import Wire

@testable import Outside

/// The signatures and responses were made with dnspython.
@Suite("TSIG")
struct TSIGKeyTests {
    private static let time: UInt64 = 1_700_000_000
    private static let query = DNSMessage(id: 0x1234, questions: [.init(name: "www.example.org", kind: .a)])
    private static let macs: [TSIGAlgorithm: String] = [
        .hmacSHA256: "94f6cddd9c56b71c3226d0a2d6fb496155bab0d86c9bce3d67a9ccfbe6c213f5",
        .hmacSHA512: """
        92e2426a446e98a7dcbdee2351196783206aed7d8673cbff7cfb2f2b5f444bbb
        79fbab89357dc697fa9ccab9afb114cd0c56210e61649e153074d27c61d4ef12
        """,
    ]
    private static let signatures: [TSIGAlgorithm: String] = [
        .hmacSHA256: """
        003d0b686d61632d7368613235360000006553f100012c0020
        04b2c45e2cc58e593ede954031e33e855f7848894dc91ec1140c0fec27113abc123400000000
        """,
        .hmacSHA512: """
        005d0b686d61632d7368613531320000006553f100012c0040909fd0737f5be246cd28c8d5a088518ee7217a711e4fe980
        7f536280cccef60649b4d062fb6768108783e8f4c64a101629b15fb2ed5ed0e5ea2ba4a12089c9a9123400000000
        """,
    ]

    private func key(_ algorithm: TSIGAlgorithm = .hmacSHA256) throws -> TSIGKey {
        try #require(TSIGKey(name: "Bramble.", base64Secret: "c2VjcmV0LXNlY3JldC1zZWNyZXQ=", algorithm: algorithm))
    }

    private func response(_ algorithm: TSIGAlgorithm = .hmacSHA256) -> [UInt8] {
        bytes(
            hex: """
                12348400000100010000000103777777076578616d706c65036f72670000010001c00c000100010000003c0004c0000201
                076272616d626c650000fa00ff00000000\(Self.signatures[algorithm] ?? "")
                """)
    }

    private func failure(_ response: [UInt8], mac: [UInt8]? = nil, at time: UInt64 = time) async -> DNSProviderError? {
        await providerError {
            try key().verify(response, requestMAC: mac ?? bytes(hex: Self.macs[.hmacSHA256] ?? ""), at: time)
        }
    }

    @Test("requests are signed, and responses verified", arguments: TSIGAlgorithm.allCases)
    func vectors(algorithm: TSIGAlgorithm) throws {
        let mac = try key(algorithm).sign(Self.query, at: Self.time).mac
        #expect(mac == bytes(hex: Self.macs[algorithm] ?? ""))
        try key(algorithm).verify(response(algorithm), requestMAC: mac, at: Self.time + 300)
    }

    @Test("a change to the flags, the question or the answer is noticed")
    func tampering() async {
        for index in 2..<49 {
            var changed = response()
            changed[index] ^= 1
            #expect(await failure(changed) != nil, "byte \(index)")
        }
    }

    @Test("a response to another request, an old one and an unsigned one are refused")
    func replay() async throws {
        #expect(await failure(response(), mac: [1])?.description.contains("wrong signature") == true)
        #expect(await failure(response(), at: Self.time + 301)?.description.contains("clocks") == true)
        #expect(await failure(try DNSMessageEncoder.encode(Self.query))?.description.contains("isn't signed") == true)
    }

    @Test("BADSIG means bad credentials")
    func badSignature() async {
        var refusal = response()
        refusal[refusal.count - 3] = 16
        #expect(await failure(refusal)?.kind == "badCredentials")
    }
}
