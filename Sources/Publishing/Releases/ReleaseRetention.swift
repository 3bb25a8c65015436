/// How much of a node's disk older releases may take: no more than is free beside them.
///
/// So there is room for a new version on a card of any size, and nobody has to set anything.
public enum ReleaseRoom {
    /// How many of the older releases stay. `sizes` are the bytes that each takes beside those before it, the newest first; `free` is
    /// what the disk has left with all of them.
    public static func kept(sizes: [UInt64], free: UInt64) -> Int {
        var (count, used, free) = (sizes.count, sum(sizes), free)
        while count > 0, used > free {
            count -= 1
            used -= min(used, sizes[count])
            free = sum([free, sizes[count]])
        }
        return count
    }

    /// How many bytes one more may bring where older ones take `used`. It is a little less than what may stay: else one would come
    /// and go again and again.
    public static func limit(used: UInt64, free: UInt64) -> UInt64 {
        guard free > used else { return 0 }
        let most = (free - used) / 2
        return most - most / 8
    }

    /// The sum, or the largest number if it is larger.
    public static func sum(_ sizes: some Sequence<UInt64>) -> UInt64 {
        sizes.reduce(0) { sum, size in
            let (sum, isTooMuch) = sum.addingReportingOverflow(size)
            return isTooMuch ? .max : sum
        }
    }
}
