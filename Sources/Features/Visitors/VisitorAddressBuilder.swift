internal import Alerting
internal import ClusterState
internal import FeatureKit
internal import HomeRecords
internal import NodeCore
internal import Settings
internal import Tunnels
internal import Wire

/// Builds the status field `addresses`.
struct VisitorAddressBuilder {
    let context: any FeatureContext
    let names: VisitorNames
    let node: NodeSnapshot
    let conditions: [Condition]

    private func problem(_ code: Condition.Code, _ subject: String = "") -> String? {
        conditions.first { $0.code == code && $0.subject == subject }?.text
    }

    private static func entry(
        _ kind: VisitorAddress.Kind, _ name: String, url: String? = nil, problem: String?, doubt: String? = nil
    ) -> VisitorAddress {
        let state: VisitorAddress.State = problem != nil ? .down : doubt != nil ? .unknown : .works
        return VisitorAddress(kind: kind, name: name, url: url, state: state, details: problem ?? doubt)
    }

    /// The floating addresses and their mDNS name, or else this node's own address.
    func lan(answering: [IPAddress]) -> [VisitorAddress] {
        let (failure, unchecked) = (problem(.visitFailed) ?? problem(.noNodeServes), "This Pi hasn't checked it.")
        let (host, url) = (context.sites.localHost, context.sites.localURL + "/")
        guard names.configuration.floating.hasAddresses else {
            return [Self.entry(.lan, host.name, url: url, problem: failure, doubt: answering.isEmpty ? unchecked : nil)]
        }
        let entries = node.webAddresses(names.configuration).map { floating in
            let address = SocketAddress(ip: floating.address.ip, port: context.service.httpPort)
            return Self.entry(
                .lan, "\(address.ip)", url: VisitRequest(address: address, host: nil, path: "/", isSecure: false).url,
                problem: floating.isHeld ? failure : "No Pi has this address.",
                doubt: answering.contains(address.ip) ? nil : unchecked)
        }
        guard var named = entries.first, host.isMDNSName else { return entries }
        (named.name, named.url) = (host.name, url)
        return [named] + entries
    }

    func publicNames(working: [HostName]) -> [VisitorAddress] {
        let doubt = "Bramble can't tell from inside your network. Try it on a phone without Wi-Fi."
        return names.publicNames.map { host in
            let (name, works) = ("\(host)", working.contains(host))
            // Another home may serve the name while this one is offline.
            let isAlone = StoredHomes(node.settings.values).linked?.others.isEmpty != false
            let cause = (isAlone ? problem(.offline) : nil) ?? (works ? nil : problem(.visitFailed))
            let app = names.configuration.apps.first { $0.allRoutes.contains { $0.host == host && $0.path == "/" } }
            let appProblem = app.flatMap { problem(.appDown, $0.name) ?? problem(.appVisitFailed, $0.name) }
            return Self.entry(
                .public, name, url: "\(names.usesHTTPS(host) || names.hasProxy ? "https" : "http")://\(name)/",
                problem: problem(.publicDown, name) ?? problem(.visitFailed, name) ?? appProblem ?? cause,
                doubt: works ? nil : doubt)
        }
    }

    func tunnels(_ tunnels: [TunnelStatus]) -> [VisitorAddress] {
        let doubt = "It is connected. To have it checked from outside, add your site's name to http.status_names."
        let hasName = !names.publicNames.isEmpty
        return tunnels.map { tunnel in
            Self.entry(
                .tunnel, tunnel.name, problem: tunnel.isConnected ? problem(.offline) : "No Pi is connected.",
                doubt: hasName ? nil : doubt)
        }
    }

    func homes(_ homes: LinkedHomes?) -> [VisitorAddress] {
        (homes?.others ?? []).map { home in
            let relay = node.records[.release(of: home.id)]?.relay.flatMap { homes?.other($0) }
            let isGone =
                node.records[.link(to: home.id)]?.isReachable != true && relay == nil && problem(.offline) == nil
            return Self.entry(
                .home, home.name, url: names.ingress.homeNames[home.name].map { "http://\($0)/" },
                problem: isGone ? "It can't be reached." : nil, doubt: problem(.offline))
        }
    }
}
