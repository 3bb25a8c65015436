internal import ControlAPI
internal import Settings

/// Whether this node answers visitors at the floating addresses while another one holds them. A running daemon has found out.
enum LoadSharingCheck {
    static func finding(_ report: StatusReport?, _ configuration: Configuration) -> Finding? {
        guard let sharing = report?.sharing else { return nil }
        let subject = "visitors"
        // That is what somebody wants.
        guard let problem = sharing.problem, configuration.floating.sharesLoad, configuration.floating.mode == .sealed,
            !configuration.floating.usesVirtualMAC
        else { return .good(subject, "answered by \(sharing.text)") }
        return .warning(
            subject, "this node answers them only while it leads: \(problem)", unaffected: "the site",
            advice:
                "See \"All nodes answer\" in configuration.md of the manual. If you want it this way, set [floating] share = false."
        )
    }
}
