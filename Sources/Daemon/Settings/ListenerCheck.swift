internal import Exchange
internal import LinuxPlatform
internal import Settings
internal import WebServer
internal import Wire

/// Checks before a change of the settings whether this node's web server could listen as they say.
enum ListenerCheck {
    /// Why this node couldn't listen on the ports and addresses that `new` adds; nil if it could.
    ///
    /// Problems that `old` has too are ignored, so that they don't block other changes. Listing the interfaces may
    /// block briefly, so don't call this on the node thread.
    static func problem(changing old: Configuration, to new: Configuration) -> String? {
        let hasNewAddresses = new.http.addresses != old.http.addresses
        if hasNewAddresses, let problem = addressProblem(new) { return problem }
        if new.http.port == new.httpsPort, new.http.port != old.http.port || new.httpsPort != old.httpsPort {
            return "port \(new.http.port) can't be used for both HTTP and HTTPS"
        }
        for case (let port?, let oldPort) in [(new.http.port, old.http.port), (new.httpsPort, old.httpsPort)] {
            // The daemon keeps its old cluster ports until it restarts.
            let isClusterPort = old.clusterPorts.contains(port) ? port != oldPort : new.clusterPorts.contains(port)
            if isClusterPort {
                return "port \(port) is one that the nodes use to talk to each other"
            }
            if port != oldPort, DashboardPorts(old).includes(port) {
                return "port \(port) is the dashboard's. Give the dashboard another port first"
            }
            if port != oldPort || hasNewAddresses, let problem = bindProblem(port, at: new.http.addresses) {
                return problem
            }
        }
        return nil
    }

    /// Says which of the dashboard's ports `new` would give to something else; nil if none.
    static func dashboardConflict(changing old: Configuration, to new: Configuration) -> String? {
        let ports = DashboardPorts(old)
        for case let port? in [ports.http, ports.https] {
            guard let use = new.nonDashboardUse(ofPort: port) else { continue }
            return "port \(port) is the dashboard's, so it can't be the port for \(use). Choose another one"
        }
        return nil
    }

    private static func addressProblem(_ configuration: Configuration) -> String? {
        let addresses = configuration.http.addresses
        for (index, ip) in addresses.enumerated() {
            let wildcard: IPAddress = ip.isIPv4 ? .v4(0) : .v6(0, 0)
            if addresses[..<index].contains(ip) { return "the address \(ip) is listed twice" }
            if ip != wildcard, addresses.contains(wildcard) { return "the address \(wildcard) already includes \(ip)" }
        }
        // A missing address can be bound, but fails the self-check. With DHCP, it may be the leased floating address.
        let check = SelfCheck(configuration.http, floating: configuration.floating.addresses, nodeName: "")
        guard !configuration.floating.usesDHCP, !check.isAddressLocal else { return nil }
        return "this machine doesn't have the address \(check.address.ip)"
    }

    private static func bindProblem(_ port: UInt16, at addresses: [IPAddress]) -> String? {
        let localAddresses = ((try? InterfaceList.current()) ?? []).flatMap(\.addresses).map(\.ip)
        do throws(BindError) {
            try HTTPServer.checkRebinding(port: port, addresses: addresses, localAddresses: localAddresses)
            return nil
        } catch {
            return switch error {
            case .portInUse: "port \(port) is in use by another program"
            case .notPermitted: "port \(port) needs root or the capability CAP_NET_BIND_SERVICE"
            case .addressNotAvailable(let address): "this machine can't use the address \(address.ip)"
            case .failed(let address, let reason): "port \(port) can't be used at \(address.ip): \(reason)"
            }
        }
    }
}

extension Configuration {
    /// Nil if HTTPS is off.
    fileprivate var httpsPort: UInt16? { https.isEnabled ? https.port : nil }

    /// The TCP ports for lifelines and for release transfers.
    fileprivate var clusterPorts: [UInt16] { [cluster.port, ReleasePort.forGossipPort(cluster.port)] }
}
