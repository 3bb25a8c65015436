internal import FeatureKit
internal import HomeRecords
internal import LinuxPlatform
internal import Outside
internal import Synchronization
internal import Wire

/// Probes another home's public addresses when that home asks for it.
final class ProbeResponder: Sendable {
    private let policy = Mutex(ProbePolicy())
    private let homes: any HomeAccess
    private let monitor: PublicAddressMonitor

    init(homes: any HomeAccess, monitor: PublicAddressMonitor) { (self.homes, self.monitor) = (homes, monitor) }

    /// Returns the encoded results; none for a request that is invalid or over the rate limit.
    func respond(to body: [UInt8], from home: Home) async -> [UInt8] {
        guard policy.withLock({ $0.admit(from: home.id, at: MonotonicClock.now()) }),
            let request = try? ProbeRequest(decoding: body)
        else { return [] }
        let local = ((try? InterfaceList.current()) ?? []).flatMap(\.addresses).map(\.ip)
        let own = local + monitor.watched.value + (homes.linked?.own.addresses.compactMap(\.ip) ?? [])
        let allowed = request.addresses.filter { address in
            // Without an address of that family here, a failure would say nothing about the other home.
            (address.isIPv4 || local.contains { !$0.isIPv4 && $0.isPublic })
                && ProbePolicy.allows(
                    address, of: home, linkAddress: homes.peerAddresses.value[home.id], ownAddresses: own)
        }
        let results = await request.targets.concurrentMap { target -> ProbeResult in
            guard allowed.contains(target.ip) else { return .notProbed }
            let probe = VisitorProbe(address: target, host: request.host, scheme: target.port == 80 ? .http : .https)
            return ProbeResult(await probe.run()) { $0.home == home.name }
        }
        return ProbeRequest.response(results)
    }
}

extension ProbeResult {
    /// Classifies an outcome. `isExpected` tells whether a node's answer comes from the home that was probed.
    init(_ outcome: VisitorProbe.Outcome, isExpected: (VisitorProbe.Answer) -> Bool) {
        switch outcome {
        case .answered(let answer) where answer.isBramble:
            self = !isExpected(answer) ? .otherCluster : answer.isHealthy ? .serving : .notServing
        case .answered, .notHTTP: self = .otherServer
        case .refused, .unreachable: self = .refused
        case .timedOut: self = .timedOut
        case .tlsFailed: self = .tlsFailed
        case .untrustedCertificate: self = .untrustedCertificate
        }
    }
}
