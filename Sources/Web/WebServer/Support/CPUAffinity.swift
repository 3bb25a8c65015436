internal import Glibc

/// Counts the CPUs in this process's affinity mask, which `taskset` or systemd can restrict. NIO considers only
/// container limits.
enum CPUAffinity {
    static var allowedCount: Int {
        let file = open("/proc/self/status", O_RDONLY | O_CLOEXEC)
        guard file >= 0 else { return 1 }
        defer { close(file) }
        var text = [UInt8](repeating: 0, count: 4096)
        let count = read(file, &text, text.count)
        return allowedCount(in: String(decoding: text.prefix(max(0, count)), as: UTF8.self))
    }

    /// Counts the set bits in the `Cpus_allowed:` line, a hexadecimal mask with commas (proc(5)).
    static func allowedCount(in status: String) -> Int {
        let line = status.split(separator: "\n").first { $0.hasPrefix("Cpus_allowed:") }
        let digits = line?.drop { $0 != "\t" }.compactMap(\.hexDigitValue) ?? []
        return max(1, digits.reduce(0) { $0 + $1.nonzeroBitCount })
    }
}
