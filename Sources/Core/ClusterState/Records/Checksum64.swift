internal import Wire

/// A non-cryptographic 64-bit checksum (FNV-1a with a final mixing step), for data that is already authenticated.
public enum Checksum64 {
    /// Returns the checksum of these bytes.
    public static func of(_ bytes: some Sequence<UInt8>) -> UInt64 {
        var sum = FNV1a.hash64(bytes)
        sum = (sum ^ (sum >> 32)) &* 0xD6E8_FEB8_6659_FD93
        return sum ^ (sum >> 32)
    }
}
