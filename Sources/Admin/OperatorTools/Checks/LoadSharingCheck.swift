internal import ControlAPI
internal import Settings

/// Checks whether this node serves clients at floating addresses that another node holds. Needs a running daemon.
enum LoadSharingCheck {
    static func finding(_ report: StatusReport?, _ configuration: Configuration) -> Finding? {
        guard let report, let sharing = report.sharing else { return nil }
        let subject = "visitors"
        // No warning if the configuration or the medium rules out load sharing.
        guard let problem = sharing.problem, configuration.floating.sharesLoad, configuration.floating.mode == .sealed,
            !problem.contains("is a Wi-Fi interface")
        else { return report.floating.contains(where: \.isHeld) ? .good(subject, "answered by \(sharing.text)") : nil }
        return .warning(
            subject, "this node answers them only while it leads: \(problem)", unaffected: "the site",
            advice:
                "See \"All nodes answer\" in configuration.md of the manual. If you want it this way, set [floating] share = false."
        )
    }
}
