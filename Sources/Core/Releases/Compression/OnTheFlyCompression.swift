/// Compresses responses at send time, for sites without precompressed variants.
public enum OnTheFlyCompression {
    /// Compresses with gzip, which every browser accepts. Returns nil unless that saves at least 10%.
    public static func gzip(_ bytes: UnsafeRawBufferPointer) -> [UInt8]? {
        Compression.compress(bytes, .gzip, .quick, limit: bytes.count - bytes.count / 10)
    }

    /// Compresses a small file that is sent many times. Returns nil unless that makes it smaller.
    package static func compressThoroughly(_ bytes: [UInt8], _ coding: CompressedVariants.Coding) -> [UInt8]? {
        bytes.withUnsafeBytes { Compression.compress($0, coding, .thorough, limit: $0.count) }
    }
}
