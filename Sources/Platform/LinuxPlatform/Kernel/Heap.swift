internal import CLinux
internal import Glibc

/// The malloc arenas of a process that locks its memory with ``RealTime``.
public enum Heap {
    private static let maxMapsBytes = 1 << 20

    /// Returns the arenas' free pages to the kernel. Call it on a thread with normal scheduling.
    ///
    /// glibc releases pages with MADV_DONTNEED, which fails on locked ones, so this unlocks anonymous memory. Without
    /// swap, that can't be paged out and stays unlocked, which also lets `free` shrink an arena.
    public static func trim() { trim(relocking: hasSwap) }

    static func trim(relocking: Bool) {
        let mappings = anonymousMappings()
        // The calls below take the arenas' locks and the mmap lock. This avoids priority inversion for their other users.
        _ = RealTime.setPriority(1)
        defer { RealTime.dropPriority() }
        for mapping in mappings { munlock(UnsafeRawPointer(bitPattern: mapping.start), mapping.size) }
        malloc_trim(0)
        if relocking { _ = RealTime.lockMemory() }
    }

    /// `/proc/swaps` has a header line, and one for each swap area.
    private static var hasSwap: Bool {
        ((try? PseudoFile.read("/proc/swaps")) ?? "").split(separator: "\n").count > 1
    }

    /// The mappings without a file (proc_pid_maps(5)).
    private static func anonymousMappings() -> [(start: UInt, size: Int)] {
        guard let maps = try? WholeFile.read("/proc/self/maps", limit: maxMapsBytes) else { return [] }
        return maps.split(separator: UInt8(ascii: "\n")).compactMap { line in
            // Address range, permissions, offset, device, inode.
            let fields = line.split(separator: UInt8(ascii: " ")).map { String(decoding: $0, as: UTF8.self) }
            guard fields.count >= 5, fields[4] == "0" else { return nil }
            let bounds = fields[0].split(separator: "-").compactMap { UInt($0, radix: 16) }
            return bounds.count == 2 ? (bounds[0], Int(bounds[1] - bounds[0])) : nil
        }
    }
}
