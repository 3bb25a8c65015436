internal import Certificates
internal import ClusterState
internal import ControlAPI
internal import FeatureKit
internal import Glibc
internal import LinuxPlatform
internal import Logging
internal import NodeCore
internal import Publishing
internal import ServiceLifecycle
internal import Settings
internal import Synchronization
internal import WebServer
internal import Wire

/// Provides the web server's TLS certificates: the owner's, or else from the cluster's CA and, for public
/// names, through ACME.
///
/// When the source changes, the old certificates stay in use until the new source has one, so no handshake fails.
actor CertificateManager: Service {
    private var source: CertificateSource
    private var https: Configuration.HTTPS
    private let nodeName: String
    /// The first label of the cluster's mDNS name; nil if it has none.
    private var mdnsLabel: String?
    private let site: ServedSite
    private let daemonState: DaemonState
    private let mailbox: Mailbox
    private let logger: Logger
    private let writer: RecordWriter
    private let homeMonitor: HomeCertificateMonitor
    /// The certificate store that the web server consults for TLS handshakes.
    nonisolated let certificates = ServerCertificateStore()
    /// The storage of `caCertificate`.
    private let activeCACertificate = Mutex<[UInt8]?>(nil)
    /// Each element restarts the task that watches the source.
    private let sourceChanges = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))

    /// The owner's certificates that are in use.
    private var installedOwn: (primary: OwnCertificate?, named: OwnCertificate?)
    /// The current and the previous ACME certificate that are in use.
    private var installedFromACME: (Issuance.IssuedCertificate?, Issuance.IssuedCertificate?)
    /// What the certificates in use from the cluster's CA were issued with.
    private var installedFromCA: (secret: [UInt8], names: [String], isClockSet: Bool, issuedAt: Instant)?
    private var caSchedule = ClusterCASchedule()
    /// Until the cluster has a CA, HTTPS uses this one, which no browser trusts yet.
    private lazy var candidateCA = try? CertificateAuthority(from: WallClock.earliestValidDate)

    /// The polling interval: `normal`, or `withoutCA` while the cluster has no CA yet.
    private static let pollInterval = (normal: Duration.seconds(30), withoutCA: Duration.milliseconds(500))
    /// The interval at which the node reissues its certificates from the cluster's CA.
    private static let reissueInterval = Duration.seconds(30 * 86400)
    /// The validity of those certificates. Phones accept at most 825 days.
    private static let validitySeconds: Int64 = 800 * 86400

    init(_ configuration: Configuration, site: ServedSite, daemonState: DaemonState, mailbox: Mailbox, logger: Logger) {
        (https, source) = (configuration.https, CertificateSource(configuration.https, own: nil))
        (nodeName, self.site) = (configuration.node.name, site)
        mdnsLabel = configuration.floating.publishedName
        (self.daemonState, self.mailbox, self.logger) = (daemonState, mailbox, logger)
        let writer = RecordWriter(daemonState: daemonState, mailbox: mailbox)
        (self.writer, homeMonitor) = (writer, HomeCertificateMonitor(writer: writer))
    }

    /// The DER certificate of the cluster's CA, for installing in browsers; nil if this node does not use that CA.
    nonisolated var caCertificate: [UInt8]? { activeCACertificate.withLock { $0 } }

    /// The response to an ACME HTTP-01 challenge, whichever node or home placed the order; nil for an unknown token.
    nonisolated func keyAuthorization(forToken token: String, host: String) -> String? {
        writer.records.issuance.order?.keyAuthorization(forToken: token)
            ?? ChallengeRelay(writer: writer).keyAuthorization(forToken: token, host: host)
    }

    /// The `.local` names of the cluster and of this node, plus `localhost`.
    private var defaultNames: [String] {
        let labels = [mdnsLabel, nodeName].compactMap { $0?.lowercased() }
        let valid = labels.filter { $0.utf8.allSatisfy { $0 < 0x80 && $0 > 0x20 } && !$0.contains(".") }
        return valid.map { $0 + ".local" } + ["localhost"]
    }

    func run() async throws {
        await cancelWhenGracefulShutdown {
            await withDiscardingTaskGroup { group in
                // Runs even if HTTPS is off here: other nodes may use HTTPS, and one node creates the CA for all.
                group.addTask { while await sleepUnlessCancelled(self.checkClusterCA()) {} }
                group.addTask { await ChallengeRecordCleaner(writer: self.writer, logger: self.logger).run() }
                group.addTask { await self.homeMonitor.run() }
                var watcher = Task { await self.watchSource() }
                for await _ in self.sourceChanges.stream {
                    watcher.cancel()
                    await watcher.value
                    watcher = Task { await self.watchSource() }
                }
                watcher.cancel()
                await watcher.value
            }
        }
    }

    /// Keeps the certificate from ACME current, until the task is cancelled.
    private func watchSource() async {
        guard case .acme(let desired, let options) = source else { return }
        await ACMEWorker(desired, accountOptions: options, daemonState: daemonState, mailbox: mailbox, logger: logger)
            .run { checkACME() }
    }

    private func apply(_ configuration: Configuration) {
        (https, mdnsLabel) = (configuration.https, configuration.floating.publishedName)
        updateSource()
    }

    /// Installs the certificates that the settings and `DaemonState.Snapshot.ownCertificates` ask for, as far as they are
    /// available now.
    func updateSource() {
        let newSource = CertificateSource(https, own: daemonState.snapshot.ownCertificates)
        if newSource != source {
            if case .acme(let before, _) = source, case .acme(before, _) = newSource { endBackoff(for: before) }
            source = newSource
            if source.usesClusterCA || source == .off { removeOwnCertificates() }
            if !source.usesClusterCA { installedFromCA = nil }
            if source == .clusterCA { removeACMECertificates() }
            daemonState.update {
                $0.certificateProblem = nil
                if newSource == .off { $0.certificate = nil }
            }
            sourceChanges.continuation.yield()
        }
        checkOwnCertificates()
        // Public names get their certificate before the CA's replaces the owner's.
        checkACME()
        checkClusterCA()
    }

    /// Retries a failed order at once. New credentials may be the remedy for the failure.
    private func endBackoff(for spec: CertificateSpec) {
        guard daemonState.snapshot.node?.records.issuance.history(for: spec).failure != nil else { return }
        mailbox.post(.updateRecords { $0.requestRenewal(for: spec) })
    }

    /// Publishes the source's problem. Returns whether it has changed.
    @discardableResult
    private func setProblem(_ problem: String?) -> Bool {
        guard daemonState.snapshot.certificateProblem != problem else { return false }
        daemonState.update { $0.certificateProblem = problem }
        return true
    }

    // MARK: - The owner's certificates

    /// Installs the owner's certificates if they have changed.
    private func checkOwnCertificates() {
        guard case .own(let own) = source else { return }
        if let primary = own.primary, (own.primary, own.named) != installedOwn {
            let (pair, summary) = (primary.pair, primary.summary)
            if certificates.hasSource { logger.notice("there is a new certificate of your own") }
            certificates.setSource { _ in pair }
            removeACMECertificates()
            if let named = own.named {
                _ = certificates.install(named.pair, for: (named.summary?.names ?? []).map { $0.lowercased() })
            }
            installedOwn = (primary, own.named)
            let report = CertificateReport(
                .files, names: summary?.names ?? [], issuer: summary?.issuer, expires: summary?.notAfter)
            daemonState.update { $0.certificate = report }
        }
        let consequence =
            certificates.hasSource ? " The old one is used until then." : " Until then, there is no HTTPS."
        let problem = own.fileProblem.map { $0 + consequence } ?? own.warning
        if setProblem(problem), let problem { logger.error("\(problem)") }
    }

    /// The default certificate stays until another source replaces it.
    private func removeOwnCertificates() {
        if installedOwn.named != nil { certificates.removeInstalled() }
        installedOwn = (nil, nil)
    }

    // MARK: - ACME

    /// Installs the cluster's ACME certificate for its names, and the previous one for the names that it lacks. All
    /// other names keep using the cluster's CA.
    private func checkACME() {
        guard case .acme(let desired, _) = source, let issuance = daemonState.snapshot.node?.records.issuance else {
            return
        }
        setProblem(issuance.warning(for: desired, at: ACMEWorker.unixTime)?.text)
        guard let issued = issuance.issued, (issued, issuance.previous) != installedFromACME else { return }
        installedFromACME = (issued, issuance.previous)
        let names = HumanFormat.list(issued.names)
        if let problem = certificates.install(ServerCertificate(issued), for: issued.names) {
            logger.error("the certificate for \(names) can't be used: \(problem)")
        } else {
            logger.notice("there is a certificate for \(names)")
        }
        guard let previous = issuance.previous else { return }
        _ = certificates.install(
            ServerCertificate(previous), for: previous.names.filter { !issued.names.contains($0) },
            keepingExisting: true)
    }

    private func removeACMECertificates() {
        certificates.removeInstalled()
        installedFromACME = (nil, nil)
    }

    // MARK: - The cluster's CA

    /// Creates the cluster's CA when `ClusterCASchedule` selects this node, and keeps this node's certificates issued
    /// by the current CA. Returns the delay until the next check.
    @discardableResult
    private func checkClusterCA() -> Duration {
        let (node, now, isClockSet) = (daemonState.snapshot.node, MonotonicClock.now(), WallClock.isSynchronized)
        let secret = node?.records.authority
        let authority = secret.flatMap { CertificateAuthority(secret: $0) }
        if source.usesClusterCA, let current = authority ?? candidateCA {
            let sites = node?.site.hosts.compactMap(\.site).filter { AppSite.app(of: $0) == nil } ?? []
            let names = defaultNames + localNames(of: sites)
            let isCurrent = installedFromCA.map {
                $0.secret == current.secret && $0.names == names && $0.isClockSet == isClockSet
                    && now < $0.issuedAt.advanced(by: Self.reissueInterval)
            }
            if isCurrent != true {
                installCertificates(from: current, for: names, isClockSet)
                installedFromCA = (current.secret, names, isClockSet, now)
            }
        }
        let caCertificate = source.usesClusterCA ? authority?.certificateDER : nil
        activeCACertificate.withLock { $0 = caCertificate }
        switch node.flatMap({ caSchedule.advance($0, at: now) }) {
        case .create:
            if let candidateCA { mailbox.post(.updateRecords { $0.createAuthority(candidateCA.secret) }) }
        case .recordAge(let age): mailbox.post(.updateRecords { $0.advanceAuthorityAge(limit: age) })
        case nil: break
        }
        return secret == nil ? Self.pollInterval.withoutCA : Self.pollInterval.normal
    }

    /// The `.local` names and aliases of these sites. The cluster's CA cannot sign other domains.
    private func localNames(of sites: [HostName]) -> [String] {
        (sites + site.aliases(of: sites)).map(\.description).filter { $0.hasSuffix(".local") }
    }

    /// Installs a callback that issues a certificate when a client first connects to one of this node's addresses.
    private func installCertificates(from authority: CertificateAuthority, for names: [String], _ isClockSet: Bool) {
        let logger = logger
        // Backdate by a day for clients with slow clocks. A node whose clock is not set uses the widest possible
        // validity.
        let start =
            isClockSet ? max(WallClock.earliestValidDate, Int64(time(nil)) - 86400) : WallClock.earliestValidDate
        let end = isClockSet ? start + Self.validitySeconds : .max
        let report = CertificateReport(.cluster, names: names, issuer: nil, expires: isClockSet ? end : nil)
        daemonState.update { $0.certificate = report }
        certificates.setSource { address in
            do throws(CertificateAuthority.Failure) {
                let issued = try authority.issue(for: names, [address].compactMap { $0 }, during: start..<end)
                return ServerCertificate(chain: issued.chain, key: issued.key)
            } catch {
                logger.error("no certificate could be made: \(error)")
                return nil
            }
        }
    }
}

extension CertificateManager: SettingsSubscriber {
    nonisolated var subscriptions: [SettingsSubscription] {
        // The names of the CA's certificates come from several sections.
        [SettingsSubscription(to: \.self) { await self.apply($0) }]
    }
}

extension ServerCertificate {
    fileprivate init(_ issued: Issuance.IssuedCertificate) {
        self.init(chain: issued.chain, key: ACMEClient.pem(ofKey: issued.key) ?? [])
    }
}
