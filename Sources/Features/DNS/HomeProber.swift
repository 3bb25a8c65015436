internal import DNSFailover
internal import FeatureKit
internal import HomeRecords
internal import Outside
internal import Settings
internal import Wire

/// Probes another home at its public address, as a visitor of the first name would.
struct HomeProber: Sendable {
    /// How long a port has before the next one is tried as well.
    private static let stagger = Duration.milliseconds(500)

    let inputs: DNSInputs

    /// Whether the right home answers at any of its ports that it serves.
    func works(_ target: ProbeTarget) async -> Bool {
        // The address comes from the provider or from another home, which must not aim requests at this network.
        guard target.address.isPublic else { return false }
        let homes = (inputs.homes?.others ?? []).filter { target.home == nil || $0.id == target.home }
        let host = inputs.dns.names.lazy.compactMap { HostName($0) }.first
        return await withTaskGroup(of: Bool.self) { group in
            for (index, port) in ports(of: homes).enumerated() {
                group.addTask {
                    let delay = Self.stagger * index
                    guard await sleepUnlessCancelled(delay) else { return false }
                    let probe = VisitorProbe(
                        address: SocketAddress(ip: target.address, port: port.number), host: host,
                        scheme: port.usesTLS ? .https : .http, timeout: FailoverTiming.probeTimeout - delay)
                    guard case .answered(let answer) = await probe.run() else { return false }
                    return answer.isHealthy && homes.contains { $0.name == answer.home }
                }
            }
            defer { group.cancelAll() }
            return await group.contains(true)
        }
    }

    /// Port 80 comes first, because a probe there takes a fraction of the traffic. A home that is linked at an unusual
    /// port has its visitors there, too.
    private func ports(of homes: [Home]) -> [(number: UInt16, usesTLS: Bool)] {
        let unusual = homes.flatMap(\.addresses).filter { $0.port != 80 && $0.port != 443 }.prefix(1)
        let ports: [(number: UInt16, usesTLS: Bool)] =
            unusual.map { ($0.port, $0.usesTLS) } + [(80, false), (443, true)]
        return ports.filter { $0.usesTLS || !inputs.needsHTTPS }
    }
}
