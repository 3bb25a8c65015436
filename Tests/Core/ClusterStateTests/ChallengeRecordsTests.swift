import ClusterState
import Testing
import Wire

@Suite("The TXT values that a cluster has to remove")
struct ChallengeRecordsTests {
    private static let spec = CertificateSpec(directoryURL: "https://ca/dir", names: ["a.org"])

    private static func order(_ url: String) -> Issuance.Order {
        Issuance.Order(spec: spec, url: url, key: [], tokens: [], thumbprint: "")
    }

    @Test("a value is in use until its order ends, or a later order needs it, too")
    func unused() {
        let (first, second) = (Self.order("1"), Self.order("2"))
        var list = ChallengeRecords()
        list.add(["x", "y"].map { .init(name: "_a", value: $0, for: first) })
        #expect(list.unused(by: first).isEmpty)
        let old = list.unused(by: nil)
        list.add([.init(name: "_a", value: "y", for: second)])
        #expect(list.unused(by: second).map(\.value) == ["x"])
        list.remove(old)
        #expect(list.entries.map(\.value) == ["y"])
    }

    @Test("the stored form is read, also with fields of a later version, and is no part of the order")
    func stored() throws {
        let bytes: [UInt8] = [1, 2, 0x5F, 0x61, 1, 0x78, 0, 0, 0, 0, 0, 0, 0, 7]
        var (reader, writer) = (ByteReader(bytes + [9]), ByteWriter())
        let list = try ChallengeRecords(from: &reader)
        list.write(to: &writer)
        #expect(list.entries.map { [$0.name, $0.value] } == [["_a", "x"]] && writer.bytes == bytes)
        var replica = RecordReplica(node: NodeID(high: 0, low: 1), keyFingerprint: 1)
        replica.updateChallengeRecords { $0 = list }
        #expect(replica.records[ChallengeRecords.key] == list && replica.records.issuance.order == nil)
        replica.updateChallengeRecords { $0.remove(list.entries) }
        #expect(replica.records[ChallengeRecords.key] == nil)
    }

    @Test("waiting for another home adds no backoff, and changes the history only once")
    func postponing() {
        let failed = IssuanceHistory(spec: Self.spec).recordingFailure(.validationFailed, "", retryAfter: nil, at: 100)
        let waiting = failed.postponing(.homeUnreachable, "elsewhere", at: 500)
        #expect(waiting.nextOrderTime(at: 500) <= 500 && waiting.failure?.count == 1 && waiting.failure?.time == 100)
        #expect(waiting.postponing(.homeUnreachable, "elsewhere", at: 900) == waiting)
    }
}
