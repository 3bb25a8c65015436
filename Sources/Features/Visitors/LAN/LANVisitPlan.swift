internal import Balancing
package import FeatureKit
package import Membership
package import NodeCore
internal import Outside
internal import Publishing
internal import Releases
package import Settings
package import Wire

/// The requests that this node sends in its own network. It leaves out what is known to be out of service.
///
/// The holder of an IPv4 address answers its peers itself (`IPFamilyRules.peerClientRules`). So one node asks for all
/// pages there, and each node also asks the next one that gets visitors, at that node's own address.
package struct LANVisitPlan {
    private typealias Page = (subject: LANVisit.Subject, host: HostName?, path: String, isSecure: Bool)

    private let service: any ServiceAccess
    private let node: NodeSnapshot
    private let names: VisitorNames
    private let now: Instant

    package init(_ context: any FeatureContext, _ node: NodeSnapshot, at now: Instant) {
        (service, self.node, self.now, names) = (context.service, node, now, context.sites.visitorNames(on: node))
    }

    private var configuration: Configuration { names.configuration }
    private var ownID: NodeID { node.session.node }
    private var serving: [Member] {
        node.members.filter { $0.state == .alive && $0.info.isServing && !$0.info.isDraining }
    }

    var visits: [LANVisit] {
        let (pages, serving) = (pages, serving)
        var found: [LANVisit] = []
        var covered = Set<NodeID>()
        for floating in node.webAddresses(configuration) {
            let ip = floating.address.ip
            // Otherwise the request would go to the router.
            let isOnLink = service.isOnLink(ip)
            // In standard mode, only the holder of an IPv6 address knows that it is a member.
            let isAnonymous = configuration.floating.mode == .standard && !ip.isIPv4
            if isAnonymous, isOnLink, floating.externalHolder != nil, let own = serving.first(where: { $0.id == ownID })
            {
                found += visits([(.anyServer, nil, "/.bramble/health", false)], at: ip, of: own)
            }
            guard let holder = serving.first(where: { $0.id == floating.holder }) else { continue }
            guard isOnLink || holder.id == ownID else { continue }
            let others = isOnLink && !isAnonymous ? serving.filter { $0.id != holder.id } : []
            if !others.isEmpty, ip.isIPv4 { covered.insert(holder.id) }
            // The other nodes only need the state of the address.
            found += visits((others.first ?? holder).id == ownID ? pages : Array(pages.prefix(1)), at: ip, of: holder)
        }
        let ring = configuration.floating.hasAddresses ? serving.filter(getsVisitors) : serving
        guard let index = ring.firstIndex(where: { $0.id == ownID }) else { return found }
        let next = ring[(index + 1) % ring.count]
        if next.id == ownID, !configuration.floating.hasAddresses {
            return visits(pages, at: .v4(0x7F00_0001), of: next)
        }
        guard let ip = ownAddress(of: next), next.id != ownID, !covered.contains(next.id) else { return found }
        return found + visits(pages, at: ip, of: next)
    }

    /// The requests for all sites at one address. Apps are left out, because they may be slow.
    package func siteVisits(at ip: IPAddress, of member: Member) -> [LANVisit] {
        visits(pages.filter { if case .app = $0.subject { false } else { true } }, at: ip, of: member)
    }

    /// Both addresses of the first holder's web server, on the one node that compares them.
    var holderAddresses: (floating: SocketAddress, own: SocketAddress)? {
        guard let floating = node.webAddresses(configuration).first,
            let holder = serving.first(where: { $0.id == floating.holder }), let own = ownAddress(of: holder),
            serving.first(where: { $0.id != holder.id })?.id == ownID
        else { return nil }
        let port = holder.info.httpPort
        return (SocketAddress(ip: floating.address.ip, port: port), SocketAddress(ip: own, port: port))
    }

    private func ownAddress(of member: Member) -> IPAddress? {
        let ip = node.sharing?.plan?.members.first { $0.node == member.id }?.address.ipv4 ?? member.address?.ip
        return ip?.isLinkLocal == false ? ip : nil
    }

    private func getsVisitors(_ member: Member) -> Bool {
        let sharing = node.sharing?.isDisabledByHolders == false ? node.sharing?.plan?.members ?? [] : []
        return sharing.contains { $0.node == member.id && $0.weight > 0 }
            || node.floatingAddresses.contains { $0.holder == member.id }
    }

    private func visits(_ pages: [Page], at ip: IPAddress, of member: Member) -> [LANVisit] {
        let isSpread = !ip.isIPv4 && node.isFloating(ip)
        let name = isSpread ? "one of the Pis" : TerminalText.escape(member.info.name)
        return pages.map { page in
            let address = SocketAddress(ip: ip, port: page.isSecure ? configuration.https.port : member.info.httpPort)
            return LANVisit(
                subject: page.subject,
                request: VisitRequest(address: address, host: page.host, path: page.path, isSecure: page.isSecure),
                node: member.id, nodeName: name, releases: releases(of: page.subject),
                checksCertificate: page.isSecure && page.host.map(names.needsCertificate) == true,
                isOptional: page.isSecure && !names.usesHTTPS(page.host) && !names.hasOwnCertificate)
        }
    }

    private var pages: [Page] {
        // A certificate or a port that is missing here has its own condition.
        let hasHTTPS = service.servesHTTPS
        func page(_ host: HostName?, isSecure: Bool) -> Page {
            if configuration.pathsWithoutFiles(on: host).appPaths.contains("/") {
                return (.server, host, "/.bramble/health", isSecure)
            }
            let canonical = configuration.hosts.first { $0.aliases.contains { $0 == host } }?.host
            let site = [host, canonical].compactMap { $0 }.first(where: names.sites.contains)
            return (.site(site), host, "/", isSecure)
        }
        var pages = [page(nil, isSecure: false)] + (hasHTTPS ? [page(nil, isSecure: true)] : [])
        pages += names.all.map { page($0, isSecure: hasHTTPS && names.usesHTTPS($0)) }
        let down = service.unavailableApps(at: now)
        for app in configuration.apps where !down.contains(app.name) {
            let host = app.allRoutes.first?.host ?? hostForPath(of: app)
            let path = URLEncoding.encode(app.allRoutes.first?.path ?? app.path, keepingSlashes: true)
            let isSecure = hasHTTPS && names.usesHTTPS(host)
            pages.append((.app(app.name), host, path.hasSuffix("/") ? path : path + "/", isSecure))
        }
        return pages
    }

    /// A name that the app probably accepts, and that no other app has.
    private func hostForPath(of app: Configuration.App) -> HostName? {
        let taken = configuration.apps.flatMap(\.allRoutes).map(\.host)
        return configuration.healthCheckHosts(of: app, leasedAddress: nil).filter { IPAddress($0) == nil }
            .compactMap { HostName($0) }.first { !taken.contains($0) }
    }

    /// A node that admits to an older release is in a deployment, or has `release_behind`.
    private func releases(of subject: LANVisit.Subject) -> Set<String> {
        guard case .site(let host) = subject else { return [] }
        if let host { return Set(node.site.releases(of: host).map(\.edition.release.short)) }
        let editions = node.site.nodes.map(\.served) + [node.site.served, node.site.target?.edition]
        let gossiped = serving.map { String(String($0.info.release >> 32 | 1 << 32, radix: 16).dropFirst()) }
        return Set(editions.compactMap { $0?.release.short } + gossiped)
    }
}

extension NodeSnapshot {
    /// Whether an address belongs to the cluster rather than to one node.
    package func isFloating(_ ip: IPAddress) -> Bool { floatingAddresses.contains { $0.address.ip == ip } }

    /// The floating addresses that are meant for the web server. `[http] addresses` can leave some to other programs.
    package func webAddresses(_ configuration: Configuration) -> [AddressStatus] {
        let all = floatingAddresses.filter { !$0.address.ip.isLinkLocal }
        let served = all.filter { configuration.http.listens(at: $0.address.ip) }
        return served.isEmpty ? all : served
    }
}
