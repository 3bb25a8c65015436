import Testing

@testable import TestSupport

/// Checks the callers of `Tests/permissions.txt` that the lab can't play.
struct PermissionTests {
    @Test("other nodes and homes have the recorded rights", arguments: RemoteCaller.allCases)
    func record(caller: RemoteCaller) async throws {
        let tests = "\(#filePath)".droppingLastComponent + "/../../.."
        let lines = try TestFiles.read(tests + "/permissions.txt").split(separator: "\n")
        let node = try RemoteRequestFixture()
        var (column, count) = (Int?.none, 0)
        for line in lines where !line.hasPrefix("#") {
            let words = line.split(separator: " ")
            guard let start = line.firstIndex(of: "{") else {
                column = words.firstIndex { $0 == caller.rawValue }
                continue
            }
            guard let column, words[column] != "-" else { continue }
            let request = String(line[start...].split(separator: " => ")[0])
            let cell = try await node.allows(request, from: caller) ? "x" : "."
            #expect(cell == String(words[column]), "\(request)")
            count += 1
        }
        #expect(count > 0)
    }
}

/// A column of the record.
enum RemoteCaller: String, CaseIterable, Sendable { case peer, home, follower }
