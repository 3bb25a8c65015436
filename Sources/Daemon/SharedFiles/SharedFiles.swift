internal import ClusterState
internal import ControlAPI
internal import FeatureKit
internal import LinuxPlatform
internal import Logging
internal import Settings

/// The files that travel with the settings: the owner's certificate, and the SSH keys of cards.
///
/// This node's own files are inputs, like `bramble.toml`: only what has changed since it last read them is sent. What it
/// serves, and what sshd accepts, follows from the cluster's values.
actor SharedFiles {
    /// What the node last read from the files. It is saved once the cluster has the changes.
    struct Baseline: Codable, Equatable, Sendable {
        /// The digest of the certificate and its key.
        var certificate: String?
        var ssh = SSHKeyInput.Baseline()
    }

    private var baseline: Baseline
    private var certificateInput: CertificateInput
    /// Nil unless this node is a card.
    private var sshInput: SSHKeyInput?
    private var store: SettingsStore
    /// Later settings that this node has failed to store.
    private var unstored: SettingsStore?
    private var clusterCertificate: OwnCertificate?
    /// Why the last changes weren't sent or recorded.
    private var sendProblem: String?

    private let sshKeyPath: String?
    private let files: NodeFiles
    private let daemonState: DaemonState
    private let logger: Logger
    /// Each element asks for a new look at the files.
    nonisolated let readRequests = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))

    init(
        _ configuration: Configuration, store: SettingsStore, sshKeyPath: String? = SSHKeyInput.cardPath,
        files: NodeFiles, daemonState: DaemonState, logger: Logger
    ) {
        let (certificate, ssh) = (CertificateInput(configuration.https), sshKeyPath.map { SSHKeyInput(path: $0) })
        let saved = files.loadFileBaseline().flatMap { try? JSONCoding.decode(Baseline.self, from: $0.utf8) }
        baseline = saved ?? Self.firstBaseline(certificate, ssh, store)
        (certificateInput, sshInput, self.store) = (certificate, ssh, store)
        clusterCertificate = OwnCertificate(value: store.values[.certificate])
        (self.sshKeyPath, self.files, self.daemonState, self.logger) = (sshKeyPath, files, daemonState, logger)
    }

    /// The values that a node without stored settings offers. They only fill in what the cluster has never set.
    static func firstValues(_ https: Configuration.HTTPS, sshKeyPath: String? = SSHKeyInput.cardPath) -> SettingValues {
        let certificate = CertificateInput(https).changes(since: nil, cluster: nil, at: CertificateInput.now).edits
        let keys = sshKeyPath.map { SSHKeyInput(path: $0).changes(since: .init()).edits } ?? []
        return SettingValues().applying(certificate + keys)
    }

    /// Without a saved baseline, everything counts as read that the node has offered, or that the cluster has ever set.
    private static func firstBaseline(_ certificate: CertificateInput, _ ssh: SSHKeyInput?, _ store: SettingsStore)
        -> Baseline
    {
        let values = store.values
        func isKnown(_ key: SettingKey) -> Bool { values[key] != nil || store.shared.stamp(of: key) != nil }
        let fingerprints = (ssh?.keys ?? []).map(\.fingerprint).filter { isKnown(.sshKey(fingerprint: $0)) }
        return Baseline(
            certificate: isKnown(.certificate) ? certificate.digest : nil,
            ssh: SSHKeyInput.Baseline(fingerprints: fingerprints.sorted()))
    }

    /// Puts the cluster's files in force.
    func apply(_ configuration: Configuration, store newStore: SettingsStore) async {
        let value = newStore.values[.certificate]
        if value != store.values[.certificate] { clusterCertificate = OwnCertificate(value: value) }
        (store, unstored) = (newStore, nil)
        if !certificateInput.hasPaths(of: configuration.https) {
            certificateInput = CertificateInput(configuration.https)
            readRequests.continuation.yield()
        }
        await publish()
    }

    /// Puts the SSH keys of settings in force that this node can't store, so that a removed key stops working.
    func applySSHKeys(ofUnstored newStore: SettingsStore) async {
        unstored = newStore
        await publish()
    }

    /// Reads the files again, and sends what has changed. What isn't in force afterwards is sent again the next time.
    func sendChanges(with submit: @Sendable ([SettingEdit]) async -> ProposalOutcome) async {
        certificateInput.read()
        sshInput = sshKeyPath.map { SSHKeyInput(path: $0) }
        let certificate = certificateInput.changes(
            since: baseline.certificate, cluster: clusterCertificate, at: CertificateInput.now)
        let ssh = sshInput?.changes(since: baseline.ssh)
        let edits = certificate.edits + (ssh?.edits ?? [])
        let outcome = edits.isEmpty ? nil : await submit(edits)
        guard outcome != .interrupted else { return }
        sendProblem = outcome?.problem.map {
            "The other nodes don't have this node's new certificate or SSH keys. \($0)"
        }
        if sendProblem == nil {
            baseline = Baseline(certificate: certificate.baseline, ssh: ssh?.baseline ?? baseline.ssh)
            saveBaseline()
        }
        await publish()
    }

    /// How long to wait before the next look at the files. Other programs renew them.
    var pollInterval: Duration { daemonState.snapshot.ownCertificates?.fileProblem == nil ? .seconds(30) : .seconds(5) }

    private func saveBaseline() {
        do {
            try files.save(fileBaseline: try JSONCoding.string(baseline))
        } catch {
            sendProblem = "This node can't record which certificate and SSH keys it has read: \(error)"
        }
    }

    private func publish() async {
        let selection = certificateInput.select(
            baseline: baseline.certificate, cluster: clusterCertificate, stamp: store.shared.stamp(of: .certificate),
            at: CertificateInput.now)
        let unusedProblem = selection == nil ? certificateInput.unusedProblem(baseline: baseline.certificate) : nil
        let warnings = [sendProblem, unusedProblem, sshInput?.problem, saveSSHKeys()].compactMap { $0 }
        let previous = daemonState.snapshot
        guard selection != previous.ownCertificates || warnings != previous.sharedFileWarnings else { return }
        for warning in warnings where !previous.sharedFileWarnings.contains(warning) { logger.warning("\(warning)") }
        daemonState.update { ($0.ownCertificates, $0.sharedFileWarnings) = (selection, warnings) }
        await installCertificates()
    }

    /// On a card, writes the keys that sshd accepts. Returns why that failed.
    private func saveSSHKeys() -> String? {
        guard sshKeyPath != nil else { return nil }
        let list = SSHKeyInput.list(of: unstored ?? store, baseline: baseline.ssh)
        // `list-ssh-keys` prefers this file, which is in memory.
        let override = daemonState.snapshot.configuration.node.controlSocket + ".ssh-keys"
        do throws(NodeFilesError) {
            try files.save(sshKeys: list)
            try? AtomicFile.remove(override)
            return nil
        } catch {
            let isInForce = (try? AtomicFile.write(Array((list ?? "").utf8), to: override)) != nil
            return "The SSH keys on this node's card are out of date, so a removed key may "
                + "\(isInForce ? "work again after a restart" : "still work"): \(error)"
        }
    }
}

extension SharedFiles: SettingsSubscriber {
    /// The names of the CA's certificates come from several sections.
    nonisolated var subscriptions: [SettingsSubscription] {
        [SettingsSubscription(to: \.self) { _ in await self.installCertificates() }]
    }

    /// Gives the web server the certificates that it should have now.
    nonisolated func installCertificates() async {
        await daemonState.snapshot.certificateProvider?.installCertificates()
    }
}
