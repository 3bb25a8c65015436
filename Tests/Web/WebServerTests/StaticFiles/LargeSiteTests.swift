import Glibc
import Testing

@testable import Releases
@testable import WebServer

/// A node's heap stays resident, so other processes can't use the memory that a site takes.
@Suite("Large sites")
struct LargeSiteTests {
    @Test(
        "a hundred thousand files take little memory, also when their names are not ASCII and one release follows another"
    )
    func memory() async {
        // In a process of its own: other tests need memory, too.
        await #expect(processExitsWith: .success) {
            var template = Array("/tmp/bramble-web-XXXXXX".utf8CString)
            guard mkdtemp(&template) != nil else { throw Unexpected() }
            let directory = String(decoding: template.dropLast().map { UInt8(bitPattern: $0) }, as: UTF8.self)
            defer { removeTree(directory) }
            let store = try ObjectStore(directory: directory)
            let object = try store.put([1])
            let site = ServedSite()
            let before = try Self.peak()
            for release in 1...3 {
                var manifest = ManifestBuilder()
                for number in 1...Manifest.maximumEntries {
                    let path = "\(release)/U\u{308}bersicht/\(1_000_000 + number)/index.html"
                    try manifest.append(Manifest.Entry(path: path, object: object, size: 1))
                }
                try site.activate(try manifest.finish(), from: store)
                guard case .active(let content) = site.effectiveState,
                    try content.fileIgnoringRedirects(at: "/\(release)/\u{DC}bersicht/1000001/") != nil
                else { throw Unexpected() }
            }
            // Where each file had its answers and heads at hand, one release took 250 MB.
            #expect(try Self.peak() - before < 100 << 10)
        }
    }

    /// The most memory that this process has had, in kilobytes.
    private static func peak() throws -> Int {
        let file = open("/proc/self/status", O_RDONLY)
        defer { close(file) }
        var text = [UInt8](repeating: 0, count: 8192)
        let count = read(file, &text, text.count)
        let lines = String(decoding: text.prefix(max(0, count)), as: UTF8.self).split(separator: "\n")
        guard let line = lines.first(where: { $0.hasPrefix("VmHWM:") }),
            let size = line.split(whereSeparator: { " \t".contains($0) }).dropFirst().first.flatMap({ Int($0) })
        else { throw Unexpected() }
        return size
    }
}
