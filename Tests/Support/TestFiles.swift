import Glibc
import LinuxPlatform

/// File helpers for tests.
enum TestFiles {
    struct Failure: Error { let call: String }

    /// Whether snapshot files are rewritten instead of compared.
    static var isRecording: Bool { getenv("BRAMBLE_RECORD") != nil }

    /// The names in a directory, hidden ones too, sorted.
    static func list(_ directory: String) -> [String] {
        guard let stream = opendir(directory) else { return [] }
        defer { closedir(stream) }
        var names: [String] = []
        while let entry = readdir(stream) {
            let name = withUnsafePointer(to: &entry.pointee.d_name) { pointer in
                pointer.withMemoryRebound(to: CChar.self, capacity: 256) { String(cString: $0) }
            }
            if name != ".", name != ".." { names.append(name) }
        }
        return names.sorted()
    }

    static func read(_ path: String) throws -> String {
        guard let file = fopen(path, "r") else { throw Failure(call: "read \(path)") }
        defer { fclose(file) }
        var bytes: [UInt8] = []
        var buffer = [UInt8](repeating: 0, count: 4096)
        while case let count = fread(&buffer, 1, buffer.count, file), count > 0 { bytes += buffer.prefix(count) }
        return String(decoding: bytes, as: UTF8.self)
    }

    static func write(_ text: String, to path: String) throws { try write(Array(text.utf8), to: path) }

    static func write(_ bytes: [UInt8], to path: String) throws {
        // "e" is O_CLOEXEC. If another test's child process inherited the descriptor, executing this file would fail
        // with ETXTBSY.
        guard let file = fopen(path, "we") else { throw Failure(call: "write \(path)") }
        defer { fclose(file) }
        guard fwrite(bytes, 1, bytes.count, file) == bytes.count else { throw Failure(call: "write \(path)") }
    }
}

extension TemporaryFolder {
    /// Short for `filePath`.
    func file(_ name: String) -> String { filePath(name) }
}

extension String {
    /// A path without its last component.
    var droppingLastComponent: String { lastIndex(of: "/").map { String(self[..<$0]) } ?? "." }
}
