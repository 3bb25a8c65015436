internal import ControlAPI
internal import LinuxPlatform
internal import Outside
internal import Releases
internal import Settings

/// Gets one image into the store, through the script `pull`.
struct ImagePuller: Sendable {
    /// The image as the owner wrote it.
    let name: String
    let login: RegistrySettings
    let store: ObjectStore

    /// The limit of an image's compressed layers for one processor.
    static let maxSize: UInt64 = 4 << 30

    /// Asks the registry for the image's layers or, with `forPort`, for its configuration.
    func inspect(for processor: Processor, digest: String? = nil, forPort: Bool = false) async throws(ImageFailure)
        -> RemoteImage
    {
        let image = try await HelperSocket.pull.call { connection in
            try request(forPort ? "config" : "inspect", version: digest.map { "@\($0)" }, processor, on: connection)
            let line = try connection.receiveLine() ?? ""
            guard line.hasPrefix("json "),
                let image = try? JSONCoding.decode(RemoteImage.self, from: line.utf8.dropFirst(5))
            else { throw failure(line, processor) }
            return image
        }
        guard !forPort else { return image }
        try check(image.os, image.architecture, processor)
        guard image.layers.count <= OCIManifest.maxLayers,
            image.layers.allSatisfy({ (0...Int64(Self.maxSize)).contains($0.size) }),
            image.layers.reduce(0, { $0 + $1.size }) <= Self.maxSize
        else { throw ImageFailure("The image \(name) has more than 4 GB or 256 layers. Use a smaller one.") }
        return image
    }

    /// The size of the layers that the store lacks.
    func missingBytes(of image: RemoteImage) -> UInt64 {
        image.layers.filter { (try? $0.object.map(store.contains)) != true }.reduce(0) { $0 + UInt64($1.size) }
    }

    /// Downloads the layers that the store lacks, and returns `release` with the image for this processor added.
    func pull(
        _ image: RemoteImage, for processor: Processor, into release: ContainerRelease,
        reportBytes: @Sendable (UInt64) -> Void
    ) async throws(ImageFailure) -> ContainerRelease {
        try await HelperSocket.pull.call { connection in
            var assembler = SiteAssembler(of: name, into: store, allowsLosingPages: true)
            var known = Set<StoredFile>()
            for object in image.layers.compactMap(\.object) {
                if let file = try assembler.pinStoredFile(object) { known.insert(file) }
            }
            // By digest, because the tag may have moved.
            try request("pull", version: image.digest.map { "@\($0)" }, processor, on: connection)
            // zstd layers grow when they become gzip.
            let limit = 2 * missingBytes(of: image) + (32 << 20)
            try connection.send(fields: "\(limit)", known.map { "\($0.object):\($0.size)" }.joined(separator: " "))
            return try receive(processor, from: connection, into: release, &assembler, reportBytes)
        }
    }

    /// Converts an archive from `docker save` or with an OCI layout.
    func load(_ archive: Manifest.Entry) async throws(ImageFailure) -> ContainerRelease {
        try await HelperSocket.pull.call { connection in
            var assembler = SiteAssembler(of: name, into: store, allowsLosingPages: true)
            try connection.send(fields: "load", "\(archive.size)", Processor.current.rawValue)
            try connection.send(file: store.filePath(of: archive.object))
            return try receive(.current, from: connection, into: ContainerRelease(reference: name), &assembler) { _ in }
        }
    }

    private func request(_ operation: String, version: String?, _ processor: Processor, on connection: HelperConnection)
        throws
    {
        guard let reference = ImageReference(name) else { throw ImageFailure("\(name) isn't the name of an image.") }
        let image = "\(reference.registry)/\(reference.repository)\(version ?? reference.version)"
        try connection.send(fields: operation, processor.rawValue, image, login.usesTLS ? "https" : "http", login.login)
    }

    private func receive(
        _ processor: Processor, from connection: HelperConnection, into release: ContainerRelease,
        _ assembler: inout SiteAssembler, _ reportBytes: (UInt64) -> Void
    ) throws -> ContainerRelease {
        var (release, manifest, room) = (release, ObjectID?.none, 2 * Self.maxSize)
        while case let line = try connection.receiveLine() ?? "", line != "ok" {
            let value = line.drop { $0 != " " }.dropFirst()
            switch (line.prefix { $0 != " " }, UInt64(value)) {
            case ("bytes", let count?): reportBytes(count)
            case ("manifest", _): manifest = ObjectID(value.trimmingPrefix("sha256:"))
            case ("blob", let size?) where size <= room:
                room -= size
                try Self.storeBlob(size: Int(size), from: connection, in: &assembler)
            default: throw failure(line, processor)
            }
        }
        release.pins.append(try assembler.commitFiles())
        let incomplete = ImageFailure("The image \(name) is incomplete or damaged. Try again.", isTransient: true)
        guard let manifest, let blobs = store.document(OCIManifest.self, manifest)?.blobs,
            let configuration = store.document(OCIConfiguration.self, blobs.first)
        else { throw incomplete }
        try check(configuration.os, configuration.architecture, processor)
        for object in [manifest] + blobs {
            guard let file = try assembler.pinStoredFile(object) else { throw incomplete }
            release.add(file)
        }
        release.summary.manifests[processor.rawValue] = "\(manifest)"
        release.summary.port = configuration.config?.port
        release.summary.volumes = (configuration.config?.volumes ?? [:]).keys.sorted().prefix(32).map {
            RemoteText.sanitized($0)
        }
        return release
    }

    /// Stores the next bytes.
    private static func storeBlob(size: Int, from connection: HelperConnection, in assembler: inout SiteAssembler)
        throws
    {
        var remaining = size
        do throws(ImportError) {
            let file = try assembler.store { buffer in
                guard remaining > 0 else { return 0 }
                guard let bytes = try? connection.receive(maxCount: min(remaining, buffer.count)) else { return nil }
                buffer.copyBytes(from: bytes)
                remaining -= bytes.count
                return bytes.count
            }
            if file != nil { return }
        } catch {
            assembler.abandon(after: error)
            if case .store(.noSpace) = error { throw ImageFailure.noSpace }
            throw error
        }
        throw ImageFailure.cancelled
    }

    /// skopeo takes an image without an index, whatever it is for.
    private func check(_ os: String?, _ architecture: String?, _ processor: Processor) throws(ImageFailure) {
        guard os != "linux" || architecture != processor.rawValue else { return }
        throw .wrongProcessor(name, processor, found: "\(os ?? "?")/\(architecture ?? "?")")
    }

    private func failure(_ line: String, _ processor: Processor) -> ImageFailure {
        guard line.hasPrefix("error ") else {
            return ImageFailure("The download was stopped, perhaps for lack of memory. Try again.", isTransient: true)
        }
        return .registry(String(line.dropFirst(6)), image: name, login, processor)
    }
}
