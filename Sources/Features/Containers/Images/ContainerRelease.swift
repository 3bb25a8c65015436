internal import Backups
internal import ControlAPI
internal import LinuxPlatform
internal import Publishing
internal import Releases
internal import Settings

/// An image in the store, with the folder that runs in it.
///
///     container.json       the `Summary`
///     blobs/SHA256         the manifests, configurations and layers for all processors
///     program.tar.gz       the folder, if there is one
///     source.tar.gz        the folder before its build, if it has one
///     app.tar.gz           a program that never answers, for older versions
struct ContainerRelease: Sendable {
    /// The content of `container.json`. Publishers and other homes can write it.
    struct Summary: Codable, Hashable, Sendable {
        /// The complete reference, or `file`.
        var reference: String
        /// The registry's digest; nil for a file.
        var digest: String?
        /// The SHA-256 of the image's manifest for each processor. It is the image's ID on a node.
        var manifests: [String: String] = [:]
        var port: UInt16?
        var volumes: [String] = []
        /// The command that has built the folder; empty for none.
        var build = ""

        /// The image for this node; nil if there is none for its processor.
        var localImage: ObjectID? { manifests[Processor.current.rawValue].flatMap { ObjectID($0) } }

        /// Returns those of `processors` that the registry may still have the image for.
        func missing(_ processors: Set<Processor>) -> [Processor] {
            guard let digest, digest.hasPrefix("sha256:"), ObjectID(digest.dropFirst(7)) != nil else { return [] }
            return Processor.allCases.filter { processors.contains($0) && manifests[$0.rawValue] == nil }
        }

        /// Whether this is the image that a setting names.
        func isImage(_ setting: String) -> Bool { reference == Self.reference(of: setting) }

        static func reference(of setting: String) -> String {
            setting == Configuration.Container.file ? setting : ImageReference(setting)?.description ?? setting
        }
    }

    var summary: Summary
    var blobs: [Manifest.Entry] = []
    var program: Manifest.Entry?
    var source: Manifest.Entry?
    /// They keep new objects from being collected until a release lists them.
    var pins: [PinnedFiles] = []

    private static let blobFolder = "blobs/"
    private static let sourceName = "source.tar.gz"

    /// An older node takes a release back on all nodes if it can't run it, unless it knows that another node does. Waiting
    /// for this program gives it the time to learn that.
    private static var placeholder: [UInt8] {
        let run = Array(
            "#!/bin/sh\necho 'This app has an image. Update Bramble on this Pi.'\nexec sleep infinity\n".utf8)
        return TarHeader.encode(name: "run", size: UInt64(run.count), mode: 0o755, time: 0) + run
            + [UInt8](repeating: 0, count: TarHeader.padding(after: UInt64(run.count))) + TarHeader.endOfArchive
    }

    init(reference setting: String) { summary = Summary(reference: Summary.reference(of: setting)) }

    /// Reads a release; nil if it isn't that of a container. Blocks.
    init?(_ manifest: Manifest, in store: ObjectStore) {
        guard let summary = store.document(Summary.self, manifest.files[AppSite.containerName]?.object) else {
            return nil
        }
        (self.summary, blobs) = (summary, manifest.files.filter { $0.path.hasPrefix(Self.blobFolder) })
        (program, source) = (manifest.files[AppSite.containerProgramName], manifest.files[Self.sourceName])
    }

    /// The size of the compressed layers.
    var imageSize: UInt64 { blobs.reduce(0) { $0 + $1.size } }

    /// Adds a stored blob.
    mutating func add(_ file: StoredFile) {
        guard !blobs.contains(where: { $0.object == file.object }) else { return }
        blobs.append(Manifest.Entry(path: Self.blobFolder + "\(file.object)", object: file.object, size: file.size))
    }

    /// Keeps the stored files from being collected. Blocks.
    func pinFiles(in store: ObjectStore) throws -> PinnedFiles {
        var assembler = SiteAssembler(of: "the image", into: store, allowsLosingPages: true)
        for file in blobs + [program, source].compactMap({ $0 }) where try assembler.pinStoredFile(file.object) == nil {
            throw ImageFailure("\(file.path) is missing on this node")
        }
        return try assembler.commitFiles()
    }

    /// Returns the release for publishing. Keep this value until that is done. Blocks.
    mutating func site(in store: ObjectStore) throws(ImageFailure) -> ImportedSite {
        var assembler = SiteAssembler(of: "the image", into: store, allowsLosingPages: true)
        do {
            pins.append(try pinFiles(in: store))
            let texts = [
                AppSite.containerName: try JSONCoding.encode(summary),
                AppSite.archiveName: Self.placeholder,
            ]
            for (path, text) in texts {
                var rest = text[...]
                let file = try assembler.store { buffer in
                    let count = min(buffer.count, rest.count)
                    buffer.copyBytes(from: rest.prefix(count))
                    rest = rest.dropFirst(count)
                    return count
                }
                if let file { try assembler.add(file, at: path) }
            }
            // The layers are added afterwards, so that nobody tries to compress them.
            var site = try assembler.finish()
            let archives = [(AppSite.containerProgramName, program), (Self.sourceName, source)].compactMap {
                path, file in
                file.map { Manifest.Entry(path: path, object: $0.object, size: $0.size) }
            }
            site.manifest = try Manifest(entries: site.manifest.files + blobs + archives)
            pins.append(try assembler.commitFiles())
            return site
        } catch {
            throw ImageFailure("The image can't be stored: \(error).", isTransient: true)
        }
    }
}
