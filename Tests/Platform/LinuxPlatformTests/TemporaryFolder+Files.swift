import Glibc

@testable import LinuxPlatform

extension TemporaryFolder {
    /// Makes a file, and the folder it is in.
    func make(_ name: String, _ text: String) throws {
        if let slash = name.lastIndex(of: "/") { mkdir("\(path)/\(name[..<slash])", 0o755) }
        let file = open("\(path)/\(name)", O_CREAT | O_WRONLY | O_CLOEXEC, 0o644)
        guard file >= 0 else { throw SetUpFailure(description: "make \(name): \(errno)") }
        close(file)
        try PseudoFile.write(text, to: "\(path)/\(name)")
    }

    func text(of name: String) throws -> String { try PseudoFile.read("\(path)/\(name)") }
}
