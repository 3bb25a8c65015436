internal import Archives
internal import ControlAPI
internal import FeatureKit
internal import Glibc
internal import LinuxPlatform
internal import Releases
internal import WebServer

/// Turns an uploaded archive into the release of an app's program. The archive is unpacked and packed again, so the
/// nodes never give a client's bytes to tar.
enum ProgramImporter {
    typealias Failure = ProgramImportFailure

    /// The disk holds a program up to four times: as a zip, unpacked, packed, and in the store. One share stays free.
    private static let diskShares: UInt64 = 5

    /// Reads the archive from `descriptor`, and adds the packed program to `release`. Blocks.
    /// - Parameter hasImage: Whether the app runs in a container image.
    static func read(_ descriptor: Int32, hasImage: Bool, into release: inout SiteAssembler) throws(Failure) {
        let scratch: TemporaryFolder
        do throws(SystemError) { scratch = try TemporaryFolder(forProcess: "bramble-upload") } catch {
            throw failure(error)
        }
        defer { scratch.remove() }
        let room = Int(clamping: (Directory.freeBytes(in: scratch.path) ?? .max) / diskShares)
        let program: ProgramFolder
        do throws(ProgramFolder.Failure) {
            program = try ProgramFolder(
                unpacking: descriptor, in: scratch.path, limit: min(room, ArchiveExtractor.maxBytes))
            try program.validate(displayName: "the upload", hasImage: hasImage)
        } catch {
            throw .rejected(UploadResponse(.unprocessable, UploadErrorResponses.message(error.description)))
        }
        let path = scratch.filePath(program.archiveName)
        do throws(SystemError) { try ChildProcess.run(program.packCommand(to: path)) } catch { throw failure(error) }
        let archive = open(path, O_RDONLY | O_CLOEXEC)
        defer { if archive >= 0 { close(archive) } }
        let stored: StoredFile?
        do throws(ImportError) {
            stored = try release.store { buffer in
                let count = Glibc.read(archive, buffer.baseAddress, buffer.count)
                return count < 0 ? nil : count
            }
            if let stored { try release.add(stored, at: program.archiveName) }
        } catch {
            throw .importFailed(error)
        }
        if stored == nil { throw failure(SystemError(operation: "read \(path)", code: EIO)) }
    }

    private static func failure(_ error: SystemError) -> Failure {
        let text = "The program can't be packed: \(error). \(PublishErrorMessage.nothingPublished)"
        return .rejected(UploadResponse(.failed, text))
    }
}
