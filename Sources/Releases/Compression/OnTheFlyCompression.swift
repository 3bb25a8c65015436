/// Compresses responses at send time, for sites without precompressed variants.
public enum OnTheFlyCompression {
    /// Compresses with gzip, which every browser accepts. Returns nil unless that saves at least 10%.
    public static func gzip(_ bytes: UnsafeRawBufferPointer) -> [UInt8]? {
        Compression.compress(bytes, .gzip, .quick, limit: bytes.count - bytes.count / 10)
    }
}
