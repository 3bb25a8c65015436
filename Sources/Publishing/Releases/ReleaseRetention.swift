/// How much of a node's disk older releases may take: no more than is free beside them.
///
/// So there is room for a new version on a card of any size, and nobody has to set anything.
public enum ReleaseRetention {
    /// How many of the older releases stay. `sizes` are the bytes that each takes beside those before it, the newest first; `free` is
    /// what the disk has left with all of them.
    public static func retainedCount(sizes: [UInt64], free: UInt64) -> Int {
        var (count, used, free) = (sizes.count, saturatingSum(sizes), free)
        while count > 0, used > free {
            count -= 1
            used -= min(used, sizes[count])
            free = saturatingSum([free, sizes[count]])
        }
        return count
    }

    /// How many bytes one more may bring where older ones take `used`. It is a little less than what may stay: else one would come
    /// and go again and again.
    public static func fetchLimit(used: UInt64, free: UInt64) -> UInt64 {
        guard free > used else { return 0 }
        let allowed = (free - used) / 2
        return allowed - allowed / 8
    }

    /// The sum, or the largest number if it is larger.
    public static func saturatingSum(_ sizes: some Sequence<UInt64>) -> UInt64 {
        sizes.reduce(0) { sum, size in
            let (sum, didOverflow) = sum.addingReportingOverflow(size)
            return didOverflow ? .max : sum
        }
    }
}
