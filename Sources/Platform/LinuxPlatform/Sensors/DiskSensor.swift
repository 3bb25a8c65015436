internal import Glibc

/// The state of a file system.
public struct DiskReading: Hashable, Sendable {
    /// The size in bytes.
    public var totalBytes: UInt64
    /// The bytes that unprivileged users can still write.
    public var freeBytes: UInt64
    /// The number of errors since the last repair; nil unless the file system is ext4.
    public var errorCount: UInt32?
    /// Whether it is on an SD card or eMMC.
    public var isCard: Bool

    /// Creates a reading.
    public init(totalBytes: UInt64, freeBytes: UInt64, errorCount: UInt32? = nil, isCard: Bool = false) {
        (self.totalBytes, self.freeBytes, self.errorCount, self.isCard) = (totalBytes, freeBytes, errorCount, isCard)
    }
}

/// Reads the space and the error count of the file system that has a directory. This may wait for the disk.
public struct DiskSensor: Sendable {
    private let directory: String
    /// The kernel's name of the block device, such as `mmcblk0p3`; nil if there is none.
    private let device: String?

    /// Finds the device that has `directory`.
    public init(directory: String) {
        self.directory = directory
        var status = stat()
        let number = stat(directory, &status) == 0 ? UInt64(status.st_dev) : 0
        // The macros `major` and `minor` of sys/sysmacros.h, for the kernel's 12 and 20 bits.
        let (major, minor) = ((number >> 8) & 0xFFF, (number & 0xFF) | ((number >> 12) & 0xF_FF00))
        let link = "/sys/dev/block/\(major):\(minor)"
        let target = RealPath.resolve(link)
        device = target == link ? nil : target.split(separator: "/").last.map(String.init)
    }

    /// The bytes that the partition has been written since the boot; nil unless it is on an SD card or eMMC.
    public var bytesWrittenToCard: UInt64? {
        guard let device, device.hasPrefix("mmcblk") else { return nil }
        let sectors = PseudoFile.firstLine(of: "/sys/class/block/\(device)/stat")?.split(separator: " ").dropFirst(6)
            .first
        return sectors.flatMap { UInt64($0) }.map { $0 &* 512 }
    }

    /// Returns the current state; nil if it can't be read.
    public func read() -> DiskReading? {
        var status = statvfs()
        guard statvfs(directory, &status) == 0, status.f_blocks > 0 else { return nil }
        let errors = device.flatMap { PseudoFile.firstLine(of: "/sys/fs/ext4/\($0)/errors_count") }
        return DiskReading(
            totalBytes: UInt64(status.f_blocks) &* UInt64(status.f_frsize),
            freeBytes: UInt64(status.f_bavail) &* UInt64(status.f_frsize), errorCount: errors.flatMap { UInt32($0) },
            isCard: device?.hasPrefix("mmcblk") == true)
    }
}
