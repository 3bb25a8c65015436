/// Compression in the moment in which something is sent, for a site that has no compressed versions.
public enum OnTheFlyCompression {
    /// The bytes in gzip, which every browser takes; nil unless that saves a tenth.
    public static func gzip(_ bytes: UnsafeRawBufferPointer) -> [UInt8]? {
        Compression.compress(bytes, .gzip, .quick, limit: bytes.count - bytes.count / 10)
    }
}
