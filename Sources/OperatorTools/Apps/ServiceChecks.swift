internal import Balancing
internal import LinuxPlatform
internal import Settings
internal import WebServer
internal import Wire

/// Whether this node has the services that the floating address leads to. It need not have them.
enum ServiceChecks {
    static func findings(_ configuration: Configuration) -> [Finding] {
        guard !configuration.services.isEmpty else { return [] }
        let interfaces = InterfaceChoice(configuration).forGossip((try? InterfaceList.current()) ?? [])
        let floating = Set(configuration.floating.addresses)
        let address = interfaces.lazy.compactMap { $0.ownAddress(ipv4: true, except: floating)?.ip }.first
        return configuration.services.map { service in
            let subject = "service at port \(service.port)"
            if let address, PortProbe.wait(port: service.target, at: [address]) != .open,
                PortProbe.wait(port: service.target, at: [.v4(0x7F00_0001), .v6(0, 1)]) == .open
            {
                return .warning(
                    subject, "its program listens on port \(service.target) of localhost, but not of \(address)",
                    unaffected: "the site and your apps",
                    advice: "Let it listen on all addresses. For PostgreSQL, set listen_addresses = '*'.")
            }
            let hasCheck = service.checkPort != 0
            let port = hasCheck ? service.checkPort : service.target
            var check = AppCheck(port: port, path: service.checkPath)
            (check.address, check.maxStatus) = (address, 200)
            let problem =
                hasCheck
                ? check.wait() : CopyProblem(PortProbe.wait(port: port, at: Configuration.Service.probed(address)))
            let place = problem.map { "not on this node: \($0.text(at: port))" } ?? "on this node"
            return .good(subject, place)
        }
    }
}
