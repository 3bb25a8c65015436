import Foundation
import Testing

/// A closure in a `Mutex` gains two reabstraction thunks with each `withLock`, unless it is in a struct. That leaks
/// memory until the stack overflows. This check doesn't resolve type aliases.
@Suite("Closures in a mutex")
struct MutexClosureTests {
    private static func hasClosureInMutex(_ source: String) -> Bool {
        source.contains("Mutex<") && source.contains(#/Mutex<[^={\n]*->/#)
    }

    @Test("no source has one")
    func sources() throws {
        let folder = URL(fileURLWithPath: #filePath + "/../../../../../Sources").standardized.path
        let files = try FileManager.default.subpathsOfDirectory(atPath: folder).filter { $0.hasSuffix(".swift") }
        #expect(!files.isEmpty)
        for file in files where Self.hasClosureInMutex(try String(contentsOfFile: "\(folder)/\(file)", encoding: .utf8))
        {
            Issue.record("Sources/\(file) has a closure in a Mutex. Put it in a struct")
        }
    }

    @Test(arguments: [
        ("let step: Mutex<(() -> Next)?>", true), ("let a = Mutex<(Set<Int>, (Int) -> Void)?>(nil)", true),
        ("let step: Mutex<Step?>\nfunc run() -> Bool", false),
    ])
    func samples(source: String, isFound: Bool) { #expect(Self.hasClosureInMutex(source) == isFound) }
}
