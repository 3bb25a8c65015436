import Glibc
import LinuxPlatform

@testable import TestSupport

/// A small image of a card, made by the tools that make the real one.
struct CardImage {
    /// A name that mtools would take for a place in a file, were it handed over as it is.
    let path: String
    private let link: String

    static let isPossible = ["genimage", "mcopy"].allSatisfy { name in access("/usr/bin/\(name)", X_OK) == 0 }

    /// The configuration that each card has.
    static func settings(from here: String = #filePath) throws -> String {
        let project = here.split(separator: "/").dropLast(5).map { "/" + $0 }.joined()
        return try TestFiles.read(project + "/overlays/bootfs/bramble.toml")
    }

    /// An image with this `bramble.toml`, if any, and a filling of so many bytes.
    init(in directory: TemporaryFolder, settings: String?, filling: Int = 0) throws {
        let here = directory.path
        path = directory.file("card@@1.img")
        link = directory.file("link")
        symlink(path, link)
        mkdir(directory.file("root"), 0o755)
        try TestFiles.write(String(repeating: "x", count: filling), to: directory.file("filling"))
        if let settings { try TestFiles.write(settings, to: directory.file("bramble.toml")) }
        let files = settings == nil ? "\"filling\"" : "\"filling\", \"bramble.toml\""
        let recipe = """
            image boot.vfat { vfat { extraargs = "-i 42524d42" files = {\(files)} } size = 2M }
            image card.img {
              hdimage { partition-table-type = "mbr" disk-signature = 0x42524d42 align = 1M }
              partition boot { partition-type = 0xC image = "boot.vfat" }
              partition data { partition-type = 0x83 image = "boot.vfat" }
            }
            """
        try TestFiles.write(recipe, to: directory.file("genimage.cfg"))
        let made = try Command.run(
            [
                "--config", "\(here)/genimage.cfg", "--inputpath", here, "--outputpath", here, "--tmppath",
                "\(here)/tmp",
                "--rootpath", "\(here)/root",
            ], program: "/usr/bin/genimage")
        guard made.status == 0, rename("\(here)/card.img", path) == 0 else {
            throw TestFiles.Failure(call: "make an image: \(made.errors)")
        }
    }

    /// A file of its first partition, as mtools reads it; nil if it is not there.
    func read(_ name: String) throws -> String? {
        let result = try Command.run(["-i", "\(link)@@1M", "::\(name)"], program: "/usr/bin/mtype")
        return result.status == 0 ? result.output : nil
    }

    /// The names on it.
    func names() throws -> [String] {
        let result = try Command.run(["-b", "-i", "\(link)@@1M", "::"], program: "/usr/bin/mdir")
        return result.output.split(separator: "\n").map { String($0.dropFirst(3)) }.sorted()
    }

    /// All of it.
    func bytes() throws -> [UInt8] { try WholeFile.read(path, limit: 1 << 24) }
}
