internal import ControlAPI
internal import LinuxPlatform
internal import Settings

/// Checks that Wi-Fi takes no traffic from a cable in the same subnet, and that the timeouts allow for it.
enum WiFiCheck {
    /// Warns a node on Wi-Fi of short timeouts that don't adapt. Access points delay multicast by 100 ms or more.
    static func checkInterval(_ floating: Configuration.Floating) -> [Finding] {
        let adapts = floating.interval == Configuration(nodeName: "").floating.interval
        guard floating.hasAddresses, floating.interval < 20, !adapts else { return [] }
        return [
            .warning(
                "Wi-Fi", "floating.interval is too short for Wi-Fi, so a node may take over from a healthy leader",
                unaffected: "the site, apart from the connections that break each time",
                advice: "Run `sudo bramble config unset floating.interval`.")
        ]
    }

    static func finding(_ detour: WiFiDetour) -> Finding {
        let (message, fix): (String, String)
        switch detour.cause {
        case .route(let isIPv4):
            message =
                "\(isIPv4 ? "IPv4" : "IPv6") replies leave over Wi-Fi, although \(detour.cable) has a cable to the same network"
            fix = "give it a higher route metric than \(detour.cable). See \"Wi-Fi\" in pis.md of the manual"
        case .arp:
            message = "it also answers for the addresses of \(detour.cable), so requests may arrive over Wi-Fi"
            fix =
                "put the lines net.ipv4.conf.all.arp_ignore=1 and net.ipv4.conf.all.arp_announce=2 into "
                + "/etc/sysctl.d/60-arp.conf, and run `sudo sysctl --system`"
        }
        return .warning(
            "Wi-Fi \(detour.wifi)", message, unaffected: "the site, as long as the Wi-Fi works",
            advice: "Switch the Wi-Fi off, or \(fix).")
    }
}
