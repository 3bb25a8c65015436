import ControlAPI
import Testing

@testable import BrambleDaemon
@testable import TestSupport

/// Checks the callers of `Tests/permissions.txt` that the lab can't play, and that the record is complete.
struct PermissionTests {
    private let operations: [any ControlOperation.Type]
    /// Each request of the control socket's tables, with its cells by caller.
    private var rows: [(line: String, cells: [Substring: Substring])] = []

    init() throws {
        operations = try OperationFixture.all()
        let text = try TestFiles.read("\(#filePath)".droppingLastComponent + "/../../../permissions.txt")
        var callers: [Substring] = []
        for line in text.split(separator: "\n") where !line.hasPrefix("#") {
            let words = line.split(separator: " ")
            if let start = line.firstIndex(of: "{"), callers.contains("peer") {
                let cells = Dictionary(uniqueKeysWithValues: zip(callers, words))
                rows.append((String(line[start...].split(separator: " => ")[0]), cells))
            } else {
                callers = words
            }
        }
    }

    @Test("other nodes and homes have the recorded rights", arguments: ["peer", "home", "follower"])
    func record(column: String) async throws {
        let control = InProcessControl()
        control.register(operations)
        control.setHandler { $0.respond(.success()) }
        #expect(rows.count > 100)
        for (line, cells) in rows where cells[column[...]] != "-" {
            _ = try OperationParser(operations).parse(line)
            let reply = await control.respond(to: Array(line.utf8), from: column == "peer" ? .peer : .home)
            #expect(cells[column[...]] == (reply == nil ? "." : "x"), "\(line)")
        }
    }

    @Test("each operation is declared once, and has a row for each of its commands")
    func completeness() throws {
        let name = { (command: String, signature: Signature) in "\(command) \(signature.action ?? "")" }
        let requests = try rows.map { try OperationParser(operations).parse($0.line) }
        let recorded = Set(requests.map { name($0.command, type(of: $0).signature) })
        let declared = operations.map { $0.signature }.flatMap { each in each.commands.map { name($0, each) } }
        #expect(declared.sorted() == recorded.sorted())
    }
}
