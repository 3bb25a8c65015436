internal import ControlAPI
internal import LinuxPlatform
internal import OperatorTools
internal import Settings

/// Checks whether the cluster's mDNS name can be published on the LAN.
enum MDNSCheck {
    /// Uses the running daemon's report, or else looks for avahi-daemon. Returns nil if no name is to be published.
    static func finding(_ configuration: Configuration) -> Finding? {
        guard let label = configuration.floating.publishedName else { return nil }
        let status = try? ControlClient(path: configuration.node.controlSocket).status()
        if let report = status?[.mdns] { return finding(report) }
        return finding("\(label).local", problem: avahiProblem())
    }

    /// The finding for a running daemon's mDNS status.
    static func finding(_ report: MDNSReport) -> Finding {
        switch report.state {
        case .taken: Finding(severity: .warning, subject: "name", message: report.problem ?? report.text)
        case .unavailable: finding(report.name, problem: report.problem ?? report.text)
        case .starting, .published, .watching: .good("name", report.text)
        }
    }

    /// The finding for `name`. `problem` says why it can't be published, or is nil if it can.
    static func finding(_ name: String, problem: String?) -> Finding {
        guard let problem else {
            return .good("name", "\(name), published by avahi-daemon once this node has a floating address")
        }
        return .warning(
            "name", "this node can't publish \(name): \(problem)", unaffected: "the site, at the floating address",
            advice:
                "Run `sudo apt install avahi-daemon` if it isn't installed, or set [floating] mdns to another name or "
                + "to \"off\".")
    }

    /// The reason that avahi-daemon can't be reached; nil if it can.
    private static func avahiProblem() -> String? {
        do throws(SystemError) {
            let client = try AvahiClient()
            do throws(AvahiError) { try client.findDaemon() } catch { return "\(error)" }
            return nil
        } catch {
            return "\(error)"
        }
    }
}
