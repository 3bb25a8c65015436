/// Describes the hardware for bug reports, without serial numbers and addresses.
public enum MachineDescription {
    /// Returns the board, the kernel, and each link that is physical or has an address.
    public static func read() -> [String] {
        let model = PseudoFile.firstLine(of: "/sys/firmware/devicetree/base/model")?.filter { $0 != "\0" }
        let kernel = PseudoFile.firstLine(of: "/proc/sys/kernel/osrelease")
        let links = ((try? InterfaceList.current()) ?? [])
            .filter { !$0.isLoopback && ($0.medium != .virtual || !$0.addresses.isEmpty) }.sorted {
                $0.medium < $1.medium
            }
        return [model ?? "unknown board", "Linux \(kernel ?? "unknown")"] + links.prefix(4).map(describe)
    }

    private static func describe(_ link: Interface) -> String {
        let medium = link.medium == .wired ? "cable" : link.medium == .wireless ? "Wi-Fi" : "virtual"
        let speed = PseudoFile.firstLine(of: "/sys/class/net/\(link.name)/speed").flatMap { UInt32($0) }
        let state = link.isRunning ? speed.map { "\($0) Mbit/s" } ?? "up" : "down"
        // USB adapters and our macvlans are named after their MAC address.
        let name = ["enx", "wlx", "wwx", MacvlanLinks.namePrefix].first { link.name.hasPrefix($0) } ?? link.name
        return "\(name) (\(medium), \(state))"
    }
}
