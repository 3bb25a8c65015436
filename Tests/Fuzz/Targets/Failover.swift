import Alerting
import Wire

@testable import HomeRecords
@testable import DNSFailover

extension FuzzTarget {
    /// Runs the state machine of one of two homes for a minute, in which every read returns `texts`.
    private static func runFailover(texts: [String], report: FailoverReport?) throws(Violation) {
        let (own, other) = (HomeID(0xA1), HomeID(0xB2))
        var machine = Failover(FailoverSettings(own: own, homes: [other, own], names: ["a.org"]), seed: 1, at: .zero)
        var events: [Failover.Event] = [.addresses(AddressPair([.v4(1)])), .canServe(true), .connected([other])]
        for second in 0..<60 {
            let pending = events + [report.map { .report($0, from: other) } ?? .tick]
            events = []
            for action in pending.flatMap({ machine.handle($0, at: .zero.advanced(by: .seconds(second))) }) {
                switch action {
                case .call(.readTexts): events.append(.called(.texts(texts)))
                case .call(.readAddresses): events.append(.called(.addresses([])))
                case .call(let call):
                    if case .write(_, let new?, _) = call {
                        try require(OwnerRecord(among: new.new) != nil, "it writes a record that it can't read")
                    }
                    events.append(.called(.done))
                case .probe(let target): events.append(.probed(target, works: false))
                case .exchange, .refreshAddresses: break
                }
            }
        }
        let isPrintable = machine.status.conditions.map(\.details).joined().utf8.allSatisfy {
            (0x20...0x7E).contains($0)
        }
        try require(isPrintable, "a warning isn't printable")
    }

    private static let ownerText =
        "bramble=1 owner=00000000000000b2 term=4294967295 ttl=60 at=192.0.2.7,2001:db8::7 why=failover "
        + "from=00000000000000a1 reachable=00000000000000a1 challenge=00000000000000a1,77,198.51.100.9"

    /// The TXT value that names the owner of a DNS name. What is parsed survives formatting, and failover runs with it.
    static let ownerRecord = FuzzTarget("owner-record", maxLength: 2100) {
        [ownerText, ownerText + " primary=00000000000000a1,192.0.2.7 secondary=00000000000000b2"].map { Array($0.utf8) }
    } check: { bytes throws(Violation) in
        let text = String(decoding: bytes, as: UTF8.self)
        if let record = OwnerRecord(text: text) {
            try require(OwnerRecord(text: record.text) == record, "formatting changes it")
        }
        try runFailover(texts: [text], report: nil)
    }

    /// Another home's report. What is decoded survives encoding, and failover runs with it.
    static let failoverReport = FuzzTarget("failover-report", maxLength: 700) {
        var report = FailoverReport()
        report.addresses = AddressPair([.v4(2), .v6(3, 4)])
        (report.canServe, report.witnessName, report.successor) = (true, "a.org", HomeID(0xA1))
        report.observations = [.init(target: ProbeTarget(home: HomeID(0xA1), address: .v4(1)), works: true)]
        return [report.encoded]
    } check: { bytes throws(Violation) in
        guard let report = try? FailoverReport(decoding: bytes) else { return }
        try require((try? FailoverReport(decoding: report.encoded)) == report, "encoding changes it")
        try runFailover(texts: [ownerText], report: report)
    }
}
