internal import Logging
internal import NodeCore
internal import Settings
internal import WebServer
internal import Wire

/// The configuration and dependencies that the node thread starts with.
struct NodeSetup: Sendable {
    /// The settings at startup. For those that need no restart, use `NodeDriver.configuration`.
    var configuration: Configuration
    var nodeConfiguration: Node.Configuration
    /// The node's ID and boot counter at startup.
    var session: Session
    var files: NodeFiles
    var fileWriter: NodeFileWriter
    var daemonState: DaemonState
    var mailbox: Mailbox
    /// This node's X25519 private key (32 bytes); empty if pairing is off.
    var pairingSecret: [UInt8]
    var reloader: ConfigurationReloader
    var settings: SettingsService
    var settingsCommands: SettingsCommandService
    var drain: DrainSwitch
    var site: ServedSite
    var activator: ReleaseActivator
    var fetcher: ReleaseFetcher
    var apps: AppRouting
    var jobs: Jobs
    var shutdown: Shutdown
    var logger: Logger

    /// Creates the node for the daemon's initial session.
    func makeNode(at now: Instant) -> Node { makeNode(session, nodeConfiguration, at: now) }

    /// Creates a node with a new identity, which inherits the previous node's settings, state and pairing group.
    func makeNode(_ renewed: RenewedIdentity, after node: Node, at now: Instant) -> Node {
        var nodeConfiguration = node.successorConfiguration
        nodeConfiguration.pairing = nodeConfiguration.pairing.flatMap { setup in
            setup.renewed(PairingIdentity(bytes: renewed.pairingSecret), as: node)
        }
        var successor = makeNode(renewed.session, nodeConfiguration, at: now)
        successor.inheritReports(from: node)
        return successor
    }

    private func makeNode(_ session: Session, _ nodeConfiguration: Node.Configuration, at now: Instant) -> Node {
        var nodeConfiguration = nodeConfiguration
        nodeConfiguration.storedLease = files.loadLease()
        var random = SystemRandomNumberGenerator()
        let secret = (0..<32).map { _ in UInt8.random(in: .min ... .max, using: &random) }
        return Node(
            nodeConfiguration, session: session, linkSecret: secret, known: files.loadPeers(),
            random: SeededGenerator(seed: random.next()), at: now)
    }
}

extension PairingSetup {
    /// Returns the pairing setup for a node that replaces `node`.
    func renewed(_ identity: PairingIdentity?, as node: Node) -> PairingSetup? {
        guard let identity, let record = node.pairingRecord else { return nil }
        var setup = self
        (setup.identity, setup.record, setup.isKeyConfigured) = (identity, record, node.isKeyConfigured)
        return setup
    }
}
