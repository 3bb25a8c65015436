internal import FeatureKit
internal import LinuxPlatform
internal import Publishing
internal import Releases
internal import Settings
internal import WebServer

/// Runs an app's `build` in its image, through the script `build`.
struct ProgramBuilder {
    let app: Configuration.App
    let context: any FeatureContext

    private static let timeoutSeconds = 3600
    /// How much of the end of a failed build's output the owner gets.
    private static let maxTailSize = 2000

    /// Returns the archive of the built folder.
    func build(_ folder: Manifest.Entry, in image: ObjectID) async throws(ImageFailure) -> (Manifest.Entry, PinnedFiles)
    {
        try await HelperSocket.build.call { connection in
            let store = context.sites.store
            try connection.send(fields: "\(image)", "app.\(app.name)", "program", "\(Self.timeoutSeconds)", ".")
            try connection.send(fields: app.container.buildCommand, "\(folder.size)")
            try connection.send(file: store.filePath(of: folder.object))
            var tail: [UInt8] = []
            let isBuilt = try connection.receive(upTo: 0) {
                tail = Array((tail + $0).suffix(Self.maxTailSize))
                return true
            }
            guard isBuilt else { throw Self.failure(endingIn: tail) }
            var assembler = SiteAssembler(of: "the build", into: store, allowsLosingPages: true)
            do throws(ProgramImportFailure) {
                try context.publisher.importProgram(from: connection.descriptor, hasImage: true, into: &assembler)
            } catch {
                guard case .rejected(let response) = error else { throw ImageFailure.noSpace }
                throw ImageFailure(String(decoding: response.body.dropLast(), as: UTF8.self))
            }
            guard let program = try assembler.finish().manifest.files[AppSite.archiveName] else {
                throw ImageFailure("The build has made an image. Publish that instead.")
            }
            return (program, try assembler.commitFiles())
        }
    }

    /// `build-site` gives the reason in its last line.
    private static func failure(endingIn output: [UInt8]) -> ImageFailure {
        var lines = String(decoding: output, as: UTF8.self).split(separator: "\n").map {
            TerminalText.escape(String($0))
        }
        guard let last = lines.popLast(), let marker = last.ranges(of: "bramble: ").last else {
            return ImageFailure("The build was stopped. It may need more memory than this Pi can spare.")
        }
        let shown = lines.suffix(8)
        return ImageFailure(
            String(last[marker.upperBound...])
                + (shown.isEmpty ? "" : " Its last lines: " + shown.joined(separator: " | ")))
    }
}
