package import Exchange

/// The parts of the daemon that the links between homes attach to. Only the feature that keeps the links uses this.
package protocol LinkHosting: Sendable {
    /// What is behind `HomeAccess` and `HomeMessaging`.
    var homeLinks: HomeLinks { get }
    /// The connections to the other nodes; nil while this node has none.
    var exchange: Exchange? { get }
    /// Passes a connected socket with a linked home's requests to the web server. False if that isn't running.
    var serveLinkedHome: @Sendable (Int32) -> Bool { get }

    /// Tells the owner that a linked home has replaced damaged settings, and which of them it couldn't bring back.
    func reportRecoveredSettings(from origin: String, hasClosedReleases: Bool)
}
