internal import Balancing
internal import Containers
internal import ControlAPI
internal import LinuxPlatform
internal import ReverseProxy
internal import Settings
internal import Wire

/// Checks which of the TCP services behind the floating address run on this node. A missing one is not a problem.
enum ServiceChecks {
    static func findings(_ configuration: Configuration, leasedAddress: IPAddress?) -> [Finding] {
        guard !configuration.services.isEmpty else { return [] }
        let interfaces = InterfaceSelector(configuration).gossipInterfaces((try? InterfaceList.current()) ?? [])
        let floatingAddresses = Set(configuration.floating.addresses)
        let address = interfaces.lazy.compactMap { $0.sourceAddress(ipv4: true, except: floatingAddresses)?.ip }.first
        let hosts = configuration.healthCheckHosts(leasedAddress: leasedAddress)
        return configuration.services.map { service in
            let subject = "service at port \(service.port)"
            let isClosed = service.program.flatMap { ContainerSockets(of: $0.name) }?.isListening == false
            let isOpen = {
                !isClosed && PortProbe.runBlocking(SocketAddress(ip: $0, port: service.targetPort)) == .open
            }
            if let address, !isOpen(address), isOpen(.v4(0x7F00_0001)) || isOpen(.v6(0, 1)) {
                return .warning(
                    subject, "its program listens on port \(service.targetPort) of localhost, but not of \(address)",
                    unaffected: "the site and your apps",
                    advice: "Let it listen on all addresses. For PostgreSQL, set listen_addresses = '*'.")
            }
            let hasCheck = service.checkPort != 0
            let port = hasCheck ? service.checkPort : service.targetPort
            var check = UpstreamHealthCheck(port: port, path: service.checkPath, hosts: hosts)
            (check.address, check.maxStatus) = (address, 200)
            let problem =
                hasCheck ? check.runBlocking() : isOpen(address ?? .v4(0x7F00_0001)) ? nil : .connectionRefused
            let availability = problem.map { "not on this node: \($0.message(port: port))" } ?? "on this node"
            return .good(subject, availability)
        }
    }
}
