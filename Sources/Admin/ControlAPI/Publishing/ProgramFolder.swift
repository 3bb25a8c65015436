public import Archives
internal import Glibc
public import LinuxPlatform
internal import Publishing
internal import Releases
internal import Settings
internal import SystemPackage

/// A folder with an app's program, which a command or the daemon packs into the archive of a release.
public struct ProgramFolder: Sendable {
    /// The reason why a program can't be packed.
    public struct Failure: Error, CustomStringConvertible {
        /// The user-facing message, with advice.
        public let description: String

        /// Creates a failure with a message.
        public init(description: String) { self.description = description }
    }

    /// The absolute path.
    public let path: String

    /// Refers to an existing folder.
    public init(path: String) { self.path = path }

    /// Extracts an archive below the folder `scratch`, up to `limit` bytes. If the archive has nothing but one folder,
    /// that is the program's.
    public init(unpacking descriptor: Int32, in scratch: String, limit: Int = ArchiveExtractor.maxBytes) throws(Failure)
    {
        var root = "\(scratch)/unpacked"
        mkdir(root, 0o755)
        do throws(ArchiveExtractor.Failure) {
            try ArchiveExtractor.extract(descriptor, into: root, spool: "\(scratch)/zip", limit: limit)
        } catch {
            throw Failure(description: Self.message(error, limit: limit))
        }
        // The scripts of a source add these for sites.
        for name in OuterRules.names { unlink("\(root)/\(OuterRules.markerPrefix)\(name)") }
        unlink("\(root)/\(NetlifyProject.importName)")
        let names = Directory.names(in: root).filter { $0 != "__MACOSX" && $0 != ".DS_Store" && !$0.hasPrefix("._") }
        func fileType(_ name: String) -> FileType? { try? Stat("\(root)/\(name)", followTargetSymlink: false).type }
        if names.count == 1, fileType(names[0]) == .directory { root += "/\(names[0])" }
        // Archives from Windows have no executable bit.
        if fileType("run") == .regular { chmod("\(root)/run", 0o755) }
        path = root
    }

    /// Whether this is an unpacked container image, from `docker save` or in the OCI layout.
    public var isImage: Bool {
        [["oci-layout", "index.json"], ["manifest.json", "repositories"]].contains {
            $0.allSatisfy { access("\(path)/\($0)", F_OK) == 0 }
        }
    }

    /// The name of the packed folder in a release.
    public var archiveName: String { isImage ? AppSite.imageArchiveName : AppSite.archiveName }

    /// Throws unless the folder has an executable called `run` that Linux can start. An app with an image needs none.
    /// - Parameter processor: The one that a compiled `run` must be for; nil for any.
    public func validate(displayName name: String, hasImage: Bool = false, for processor: Processor? = .current)
        throws(Failure)
    {
        if hasImage { return }
        if isImage {
            throw Failure(
                description: "\(name) is a container image. Set image = \"file\" under [[app]], and publish it again.")
        }
        guard let status = try? Stat("\(path)/run"), status.type != .directory else {
            let advice = recipe.flatMap {
                $0.kind == .app ? $0.advice(for: "[[app]]") + " Then publish it again." : nil
            }
            throw Failure(
                description: "\(name) has no program called run. "
                    + (advice ?? "Add one, such as a script that starts yours."))
        }
        if let processor, let system = Self.system(ofExecutable: start(of: "run", count: 64), unless: processor) {
            throw Failure(
                description: "\(name)/run is compiled for \(system), but this node needs Linux on \(processor). "
                    + "Compile it for that, and publish it again.")
        }
        guard access("\(path)/run", X_OK) == 0 else {
            throw Failure(description: "\(name)/run isn't executable. Run `chmod +x \(name)/run`.")
        }
        if let script = try? WholeFile.read("\(path)/run", limit: 64 << 10), script.starts(with: "#!".utf8),
            script.prefix(while: { $0 != UInt8(ascii: "\n") }).last == UInt8(ascii: "\r")
        {
            throw Failure(
                description: "\(name)/run has Windows line ends (CRLF), so Linux can't start it. Save it with LF.")
        }
    }

    /// What the top-level files suggest.
    private var recipe: ProjectRecipe? {
        var files: [String: String] = [:]
        for name in Directory.names(in: path).sorted().prefix(1000) {
            let isFolder = (try? Stat("\(path)/\(name)"))?.type == .directory
            let text = ProjectRecipe.needsText(of: name) ? start(of: name, count: 64 << 10) : []
            files[isFolder ? name + "/" : name] = String(decoding: text, as: UTF8.self)
        }
        return ProjectRecipe.recognize(files)
    }

    /// Returns the first bytes of a regular file. It follows no link, which could lead to the node's files.
    private func start(of name: String, count: Int) -> [UInt8] {
        let file = open("\(path)/\(name)", O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK)
        guard file >= 0 else { return [] }
        defer { close(file) }
        var bytes = [UInt8](repeating: 0, count: count)
        let length = read(file, &bytes, count)
        return Array(bytes.prefix(max(0, length)))
    }

    /// Names what an executable is for; nil if that is `processor`, or unknown.
    private static func system(ofExecutable header: [UInt8], unless processor: Processor) -> String? {
        if header.starts(with: [0xCF, 0xFA, 0xED, 0xFE]) { return "macOS" }
        if header.starts(with: [0x4D, 0x5A, 0x90, 0]) { return "Windows" }
        return Processor(elfHeader: header).flatMap { $0 == processor ? nil : "Linux on \($0)" }
    }

    /// The command that packs the folder. The same files give the same archive, and none of them stays setuid.
    public func packCommand(to archive: String) -> [String] {
        [
            "/usr/bin/tar", "--create", isImage ? "--no-auto-compress" : "--gzip", "--sort=name", "--mtime=@0",
            "--owner=0", "--group=0",
            "--numeric-owner", "--mode=u+rwX,go+rX,a-s", "--format=gnu", "--exclude-vcs", "--no-unquote",
            "--file", archive, "--directory", path, ".",
        ]
    }

    private static func message(_ failure: ArchiveExtractor.Failure, limit: Int) -> String {
        switch failure {
        case .archive(let error): PublishErrorMessage.text(error).replacing("the site", with: "the program")
        case .pathOutsideFolder(let path):
            "\(TerminalText.escape(path)) in the archive leads out of it. Pack what is in your program's folder: "
                + "tar czf program.tar.gz -C FOLDER ."
        case .tooLarge where limit < ArchiveExtractor.maxBytes:
            "the archive has more than \(HumanFormat.size(UInt64(limit))) of files, and this node has no room to pack "
                + "them. Pack only the program, or free some space."
        case .tooLarge:
            "the archive has more than \(ArchiveExtractor.maxBytes >> 30) GB of files. Pack only the program."
        case .unwritable(let path, let code):
            "\(SystemError(operation: "unpack \(TerminalText.escape(path))", code: code)). "
                + "If there isn't enough room, name another folder for temporary files in TMPDIR."
        }
    }
}

extension AppStatus {
    /// The reason why no program can be published for this app: another app's program has its port. Nil if none has.
    public func portConflict(among apps: [AppStatus]) -> String? {
        apps.first { image == nil && $0.name != name && $0.port == port && $0.release != nil }.map {
            "the program of \($0.name) already uses port \(port), so nothing was published. "
                + "Give \(name) another port under [[app]]."
        }
    }
}
