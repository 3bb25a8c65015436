/// A processor architecture that Bramble runs on, under Debian's and Go's name.
public enum Processor: String, CaseIterable, Sendable {
    /// 64-bit ARM, as in a Pi.
    case arm64
    /// x86-64, as in most rented servers.
    case amd64

    /// The first bytes of every ELF file.
    public static let elfMagic: [UInt8] = [0x7F, 0x45, 0x4C, 0x46]

    /// This machine's architecture.
    public static var current: Processor {
        #if arch(arm64)
            .arm64
        #else
            .amd64
        #endif
    }

    /// The name of the archive for this architecture, in a release that has one for each.
    public var archiveName: String { rawValue + ".tar.gz" }

    /// The architecture of the executable that starts with these bytes (elf(5)); nil for any other file.
    public init?(elfHeader bytes: [UInt8]) {
        // A 64-bit, little-endian executable, with a fixed address or position-independent.
        guard bytes.count >= 64, bytes.starts(with: Self.elfMagic + [2, 1]), [2, 3].contains(bytes[16]), bytes[17] == 0,
            bytes[19] == 0
        else { return nil }
        switch bytes[18] {
        case 183: self = .arm64
        case 62: self = .amd64
        default: return nil
        }
    }
}
