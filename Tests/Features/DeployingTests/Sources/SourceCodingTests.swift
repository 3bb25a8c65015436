import Publishing
import Releases
import Testing
import Wire

@testable import Deploying

@Suite("What is stored about a source")
struct SourceCodingTests {
    private static let release = String(repeating: "07", count: 32)

    private func bytes(_ fields: String...) -> [UInt8] {
        let digits = Array(fields.joined().filter { $0 != " " })
        return stride(from: 0, to: digits.count, by: 2).compactMap { UInt8(String(digits[$0...$0 + 1]), radix: 16) }
    }

    @Test("a stored state stays readable")
    func state() {
        let stored = bytes(
            "01 026162 0178 0000000000000009 02 01 0000000000000005",
            "01 026364 00 0000000000000009", Self.release, "0000000000000004 01",
            "01 00024e6f", "00", "0000000000000003 0000000000000002", "01", "01 0707070707070707")
        let state = SourceState(stored + [0xFF])
        #expect(state.attempt?.revision == SourceRevision(id: "ab", subject: "x") && state.attempt?.count == 2)
        #expect(state.published?.release == ReleaseID(Self.release) && state.published?.wasReplaced == true)
        #expect(state.buildProblem == "No" && state.finishedRequest == 2 && state.bytes == stored)
        #expect(SourceState(Array(stored.dropLast())) == SourceState())
    }

    @Test("stored previews and requests stay readable")
    func previews() {
        let stored = bytes("0000000000000001 01 0178 026162 03 01 01", Self.release, "0001 01020304")
        let queue = PreviewQueue(stored)
        #expect(queue.entries.map(\.head) == [SourceHead(branch: "x", id: "ab")] && queue.bytes == stored)
        #expect(DeployRequest(bytes("0000000000000002 01")) == DeployRequest(number: 2, skipsChecks: true))
    }

    @Test("an origin keeps its commit when a long subject is cut, and others' origins aren't taken for one")
    func origin() throws {
        let origin = SourceOrigin(
            .preview, id: "3fa9c1d2e", branch: "fix/a", subject: String(repeating: "a: ü", count: 50))
        let id = try #require(ReleaseID(Self.release))
        let edition = Edition(number: 1, publisher: NodeID(high: 0, low: 0), release: id)
        let parsed = try #require(SourceOrigin(PublishedRelease(edition, origin: "\(origin)").origin))
        #expect(parsed.id == "3fa9c1d" && parsed.branch == "fix/a" && origin.subject.hasPrefix(parsed.subject))
        for text in ["", "git push of main, 3fa9c1d", "commit message: x", "folder commit on oak"] {
            #expect(SourceOrigin(text) == nil)
        }
    }

    @Test("a log keeps its end, from the start of a line")
    func log() {
        var log = BuildLog()
        for line in 0..<5000 { log.append(Array("line \(line)\r\n".utf8)) }
        log.append(Array("\u{1B}[1;31mError\u{1B}[0m".utf8))
        log.append(line: "It has failed.")
        let text = BuildLog.text(of: log.bytes)
        #expect(log.bytes.count <= BuildLog.maxSize && text.hasPrefix("[The start of the log is left out.]\nline 4"))
        #expect(text.hasSuffix("line 4999\nError\nIt has failed.\n"))
    }
}
