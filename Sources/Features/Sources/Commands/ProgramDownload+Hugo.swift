internal import Deploying
internal import Glibc
internal import LinuxPlatform
internal import OperatorTools
internal import Releases
internal import Settings
internal import SystemPackage

extension ProgramDownload {
    /// Saves Hugo's archive for `processor` in a local folder, after comparing it with the release's checksum.
    func saveHugo(_ version: HugoVersion, for processor: Processor, in target: String)
        async throws(FileEditError)
    {
        let checksums = String(decoding: try await file(version.checksumsName, limit: 64 << 10), as: UTF8.self)
        guard let archive = version.archive(for: processor.rawValue, in: checksums) else {
            throw FileEditError("\(version.checksumsName) lists no archive for \(processor.rawValue).")
        }
        let bytes = try await file(archive.name, limit: 64 << 20) {
            ObjectID(hashing: $0) == ObjectID(archive.sha256) ? nil : "its checksum is wrong"
        }
        let path = "\(target)/\(processor.archiveName)"
        do {
            let output = try FileDescriptor.open(path, .writeOnly, options: .create, permissions: .ownerReadWrite)
            try output.closeAfter { _ = try output.writeAll(bytes) }
        } catch {
            unlink(path)
            throw FileEditError("\(archive.name) can't be saved: \(error).")
        }
    }
}
