import Foundation
import LinuxPlatform
import SystemPackage

@testable import Releases

extension TemporaryFolder {
    /// Creates a folder where an error can't be thrown, such as in a suite's property.
    static func make() -> TemporaryFolder {
        do { return try TemporaryFolder() } catch { preconditionFailure("\(error)") }
    }

    /// The path of `name` in this directory.
    subscript(_ name: String) -> String { filePath(name) }

    /// Writes a file and makes the directories above it. Relative to this directory.
    func write(_ name: String, _ content: String) { write(name, Array(content.utf8)) }

    func write(_ name: String, _ content: [UInt8]) {
        makeParents(of: name)
        let file = open(self[name], O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0o644)
        precondition(file >= 0, "open \(name): \(errno)")
        defer { close(file) }
        _ = try? FileDescriptor(rawValue: file).writeAll(content)
    }

    func append(_ name: String, _ content: String) {
        let file = open(self[name], O_WRONLY | O_APPEND | O_CLOEXEC)
        precondition(file >= 0, "open \(name): \(errno)")
        defer { close(file) }
        _ = try? FileDescriptor(rawValue: file).writeAll(content.utf8)
    }

    func makeDirectory(_ name: String) {
        makeParents(of: name)
        mkdir(self[name], 0o755)
    }

    func exists(_ name: String) -> Bool { access(self[name], F_OK) == 0 }

    func remove(_ name: String) { unlink(self[name]) }

    /// The names in a directory, in order.
    func list(_ name: String) -> [String] {
        let directory = OwnedFile(open(self[name], O_RDONLY | O_DIRECTORY | O_CLOEXEC))
        guard let found = try? DirectoryListing.read(directory) else { return [] }
        return (0..<found.count).map { found.displayName(at: $0) }
    }

    private func makeParents(of name: String) {
        var made = path
        for component in name.split(separator: "/").dropLast() {
            made += "/" + component
            mkdir(made, 0o755)
        }
    }
}
