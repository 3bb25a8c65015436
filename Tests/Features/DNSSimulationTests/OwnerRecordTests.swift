import Testing
import Wire

@testable import DNSFailover
@testable import HomeRecords

struct OwnerRecordTests {
    /// Stored at DNS providers, so every later version must read it.
    private static let fixture =
        "bramble=1 owner=00000000000000a1 term=3 ttl=60 at=192.0.2.7,2001:db8::7 why=failover from=00000000000000b2 "
        + "reachable=00000000000000a1,00000000000000b2 challenge=00000000000000b2,77,198.51.100.9 "
        + "primary=00000000000000a1,192.0.2.7 secondary=00000000000000b2"

    @Test("a record with every field is read, and written the same way")
    func roundTrip() throws {
        let record = try #require(OwnerRecord(text: Self.fixture))
        #expect(record.text == Self.fixture && record.owner == HomeID(0xA1) && record.term == 3)
        #expect(record.addresses.ipv6 == IPAddress("2001:db8::7") && record.challenge?.home == HomeID(0xB2))
        #expect(OwnerRecord(text: Self.fixture + " later=1,2") == record)
    }

    @Test(
        "a malformed record is nobody's to change",
        arguments: [
            ("bramble=1", "bramble=2"), ("term=3", "term=-3"), ("term=3", "term=99999999999"), ("owner=", "owner=x"),
            ("at=192", "at=392"), (",77,198.51.100.9", ""), ("why", String(repeating: "x", count: 2000)),
        ])
    func malformed(old: String, new: String) {
        var state = NameState("example.org")
        state.apply(.texts([Self.fixture.replacing(old, with: new)]), of: .readTexts(name: state.name), at: .zero)
        let settings = FailoverSettings(own: HomeID(0xA1), homes: [HomeID(0xA1)], names: [state.name])
        #expect(state.record == nil && state.conflict(settings) == .otherBramble)
    }

    @Test("of several records, all homes pick the same one, and a write replaces them all")
    func several() throws {
        let texts = ["other", Self.fixture, Self.fixture.replacing("owner=00", with: "owner=ff")]
        let record = try #require(OwnerRecord(among: texts))
        #expect(
            OwnerRecord(among: texts.reversed()) == record && record.replacing(in: texts) == ["other", record.text])
    }

    @Test("a report survives the link, also with bytes from a later version")
    func report() throws {
        var report = FailoverReport()
        report.addresses = AddressPair([.v4(1), .v6(2, 3)])
        (report.canServe, report.isOwner, report.witnessName, report.successor) = (true, true, "example.org", HomeID(4))
        report.observations = [nil, HomeID(5)].map {
            .init(target: ProbeTarget(home: $0, address: .v4(6)), works: $0 == nil)
        }
        #expect(try FailoverReport(decoding: report.encoded + [9]) == report)
        #expect(throws: DecodeError.truncated) { try FailoverReport(decoding: report.encoded.dropLast()) }
    }
}
