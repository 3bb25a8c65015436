/// The disk quota for older releases: they may use no more space than remains free.
///
/// This leaves space for a new release on a disk of any size, without a setting.
public enum ReleaseRetention {
    /// Returns how many of the older releases to keep.
    ///
    /// `sizes` are the bytes that each release adds to those before it, newest first. `free` is the free space with all
    /// of them stored.
    public static func retainedCount(sizes: [UInt64], free: UInt64) -> Int {
        var (count, used, free) = (sizes.count, saturatingSum(sizes), free)
        while count > 0, used > free {
            count -= 1
            used -= min(used, sizes[count])
            free = saturatingSum([free, sizes[count]])
        }
        return count
    }

    /// Returns how many bytes one more release may add when older releases take up `used`.
    ///
    /// The limit is slightly below what retention allows, so that a release is not fetched and evicted over and over.
    public static func fetchLimit(used: UInt64, free: UInt64) -> UInt64 {
        guard free > used else { return 0 }
        let allowed = (free - used) / 2
        return allowed - allowed / 8
    }

    /// Returns the sum of the sizes, or `UInt64.max` on overflow.
    public static func saturatingSum(_ sizes: some Sequence<UInt64>) -> UInt64 {
        sizes.reduce(0) { sum, size in
            let (sum, didOverflow) = sum.addingReportingOverflow(size)
            return didOverflow ? .max : sum
        }
    }
}
