internal import Glibc
internal import LinuxPlatform
internal import Settings

/// Sizes the room that is reserved for the state files.
struct StateReserve {
    let dataDirectory: String

    /// How often to look whether a disk that was full has room for the reserve again.
    static let refillInterval = Duration.seconds(60)
    /// How much the largest file may grow while the disk is full. A tiny disk gets less.
    private static let growth: ClosedRange<UInt64> = (8 << 10)...(128 << 10)

    /// Makes every spare larger than the largest state file, within an eighth of the disk.
    func fill() {
        let reserve = DiskReserve.state(in: dataDirectory)
        let sizes = StateFileKind.allCases.map { kind in
            var status = stat()
            return stat("\(dataDirectory)/\(kind.rawValue)", &status) == 0 ? UInt64(status.st_size) : 0
        }
        let growth = min(max(reserve.diskBytes / 1024, Self.growth.lowerBound), Self.growth.upperBound)
        let size = (sizes.max() ?? 0) + growth
        reserve.fill(to: size, count: Int(clamping: reserve.diskBytes / 8 / size))
    }

    /// Replaces a small file of the object store, and returns whether that has worked.
    func replace(_ path: String, with bytes: [UInt8]) -> Bool {
        (try? AtomicFile.prepare(bytes, for: path, mode: 0o644, reserve: .state(in: dataDirectory)).commit()) != nil
    }
}
