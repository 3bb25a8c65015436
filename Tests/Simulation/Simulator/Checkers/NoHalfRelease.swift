import Wire

/// Checks that a host has the complete release that it serves on its disk.
struct NoHalfRelease: Checker {
    let nextDeadline: Instant? = nil

    mutating func check(_ world: some WorldView, at now: Instant) -> Violation? {
        let incomplete = world.hosts.first { host in
            let site = world.site(of: host)
            return world.processState(of: host) == .running && site.isServing && !site.fileName.isEmpty
                && !world.hasFile(site.fileName, on: host)
        }
        return incomplete.map { violation(at: now, "\($0) serves \(world.site(of: $0).fileName) without having it") }
    }
}
