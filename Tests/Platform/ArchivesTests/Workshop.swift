import Archives
import Foundation
import Glibc

@testable import Releases

/// A directory for one test, in which real programs pack archives.
final class Workshop: Sendable {
    struct Failure: Error { let what: String }

    let path: String
    let store: ObjectStore

    init(fault: StoreFaultInjector? = nil) throws {
        var template = Array("/tmp/bramble-archives-XXXXXX".utf8CString)
        guard mkdtemp(&template) != nil else { throw Failure(what: "mkdtemp") }
        path = String(decoding: template.prefix { $0 != 0 }.map { UInt8(bitPattern: $0) }, as: UTF8.self)
        store = try ObjectStore(directory: path + "/store", faultInjector: fault)
    }

    deinit { try? FileManager.default.removeItem(atPath: path) }

    /// Runs a script in the directory.
    func run(_ script: String) throws {
        // Not by Foundation's Process: it fails once the many tests that run beside this one have a thousand files open.
        let words = ["bash", "-euo", "pipefail", "-c", "cd \"$0\"\n\(script)", path]
        let arguments = words.map { strdup($0) }
        defer { for argument in arguments { free(argument) } }
        var (shell, status): (pid_t, Int32) = (0, -1)
        guard posix_spawn(&shell, "/bin/bash", nil, nil, arguments + [nil], environ) == 0 else {
            throw Failure(what: "bash")
        }
        while waitpid(shell, &status, 0) < 0, errno == EINTR {}
        guard status == 0 else { throw Failure(what: script) }
    }

    /// Runs a Python script that packs things which tar and zip refuse to. `tar(name, text)` adds a file.
    func python(_ script: String) throws {
        let beginning = """
            import io, tarfile, zipfile
            out = tarfile.open('odd.tar', 'w')
            def tar(name, text='x', **more):
                entry = tarfile.TarInfo(name)
                entry.size = len(text)
                for key, value in more.items(): setattr(entry, key, value)
                out.addfile(entry, io.BytesIO(text.encode()))

            """
        try Data((beginning + script + "\nout.close()\n").utf8).write(to: URL(fileURLWithPath: path + "/script.py"))
        try run("python3 script.py")
    }

    func bytes(_ name: String) throws -> [UInt8] {
        Array(try Data(contentsOf: URL(fileURLWithPath: path + "/" + name)))
    }

    func write(_ name: String, _ bytes: some Sequence<UInt8>) throws {
        try Data(bytes).write(to: URL(fileURLWithPath: path + "/" + name))
    }

    /// Reads an archive; through a pipe, as from the standard input of a command, if that is wanted.
    func site(_ name: String, byPipe: Bool = false, in store: ObjectStore? = nil) throws -> ImportedSite {
        let file = open(path + "/" + name, O_RDONLY | O_CLOEXEC)
        defer { close(file) }
        guard byPipe else { return try site(of: file, in: store) }
        try run("rm -f pipe; mkfifo pipe; cat '\(name)' > pipe &")
        let pipe = open(path + "/pipe", O_RDONLY | O_CLOEXEC)
        defer { close(pipe) }
        return try site(of: pipe, in: store)
    }

    private func site(of file: Int32, in store: ObjectStore?) throws -> ImportedSite {
        var assembly = SiteAssembler(of: "the archive", into: store ?? self.store)
        do throws(ArchiveError) {
            try ArchiveImporter.read(file, into: &assembly)
            do throws(ImportError) { return try assembly.finish() } catch { throw .importFailed(error) }
        } catch {
            if case .importFailed(let reason) = error {
                assembly.abandon(after: reason)
            } else {
                assembly.abandon(after: nil)
            }
            throw error
        }
    }
}

extension ImportedSite {
    var paths: [String] { manifest.files.map(\.path) }
    var missing: [String] { (skippedFiles.problems.files + skippedFiles.ignored.files).map(\.description).sorted() }
}
