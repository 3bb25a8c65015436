internal import LinuxPlatform

/// The version of this program.
public enum Version {
    /// Semantic versioning: `major.minor.patch`.
    public static let current = "0.1.0"

    /// The version that tells builds apart: the package's, or else ``current`` with the start of the linker's build ID.
    public static let full: String = resolve(
        executable: (try? WholeFile.read("/proc/self/exe", limit: 4096)) ?? [],
        packageFile: (try? WholeFile.read("/usr/share/bramble/version", limit: 200)) ?? [])

    /// The header of an ELF note with a 20-byte build ID, in little-endian order (elf(5)).
    private static let noteHeader: [UInt8] = [4, 0, 0, 0, 20, 0, 0, 0, 3, 0, 0, 0] + "GNU\0".utf8

    /// - Parameters:
    ///   - executable: The start of the program's file.
    ///   - packageFile: A build ID and a version, which only counts for that build: another one may be installed.
    static func resolve(executable: [UInt8], packageFile: [UInt8]) -> String {
        guard let header = executable.firstRange(of: noteHeader) else { return current }
        let id = executable[header.upperBound...].prefix(20).map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }
            .joined()
        let words = String(decoding: packageFile, as: UTF8.self).split(whereSeparator: \.isWhitespace)
        return words.count == 2 && words[0] == id ? String(words[1]) : "\(current)+\(id.prefix(7))"
    }
}
