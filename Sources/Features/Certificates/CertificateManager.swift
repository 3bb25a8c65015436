internal import Alerting
internal import Certificates
internal import ClusterState
internal import FeatureKit
internal import Glibc
internal import LinuxPlatform
internal import Logging
internal import NodeCore
internal import OperatorTools
internal import Publishing
internal import Settings
internal import Synchronization
internal import WebServer
internal import Wire

/// Provides the web server's TLS certificates: the owner's, or else from the cluster's CA and, for public
/// names, through ACME.
///
/// When the source changes, the old certificates stay in use until the new source has one, so no handshake fails.
actor CertificateManager: Job, CertificateProvider {
    /// What the web server has.
    struct Installed: Sendable {
        /// The default certificate: the owner's, or one from the cluster's CA.
        var report: CertificateReport?
        /// Why the configured certificate can't be used.
        var problem: String?
        /// The certificate of the cluster's CA, if that is in use.
        var caCertificate: [UInt8]?
    }

    private let context: any FeatureContext
    private let logger: Logger
    /// The certificate store that the web server consults for TLS handshakes.
    private let certificates: ServerCertificateStore
    private let sources = LatestValue(CertificateSource.off)
    private let state = Mutex(Installed())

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

    init(_ context: any FeatureContext) {
        (self.context, logger, certificates) = (context, context.logger, context.service.certificateStore)
    }

    nonisolated var stopStage: StopStage { .afterNode }
    nonisolated var installed: Installed { state.withLock { $0 } }
    nonisolated var hasCertificate: Bool { installed.report != nil }
    nonisolated var caCertificate: [UInt8]? { installed.caCertificate }
    private var source: CertificateSource { sources.value }

    nonisolated func keyAuthorization(forToken token: String, host: String) -> String? {
        context.node.records.issuance.order?.keyAuthorization(forToken: token)
            ?? ChallengeRelay(context: context).keyAuthorization(forToken: token, host: host)
    }

    nonisolated func conditions(_ view: NodeView, at now: Instant) -> [Condition] {
        let installed = installed
        guard let problem = installed.problem else { return [] }
        let condition = Condition(.certificate, message: problem)
        guard context.service.ownCertificates != nil, installed.report == nil else { return [condition] }
        // Without any certificate, HTTPS is down, and the visitor checks skip it.
        return [condition.with(\.severity, .outage).with(\.delayFactor, 1)]
    }

    /// The `.local` names of the cluster and of this node, plus `localhost`.
    private var defaultNames: [String] {
        let configuration = context.node.view.configuration
        let labels = [configuration.floating.publishedName, configuration.node.name].compactMap { $0?.lowercased() }
        let valid = labels.filter { $0.utf8.allSatisfy { $0 < 0x80 && $0 > 0x20 } && !$0.contains(".") }
        return valid.map { $0 + ".local" } + ["localhost"]
    }

    func run() async {
        await withDiscardingTaskGroup { group in
            // Runs even if HTTPS is off here: other nodes may use HTTPS, and one node creates the CA for all.
            group.addTask { while await sleepUnlessCancelled(self.checkClusterCA()) {} }
            await sources.run(forEach: { $0 }) { await self.watch($0) }
        }
    }

    /// Keeps the certificate from ACME current, until the task is cancelled.
    private func watch(_ source: CertificateSource) async {
        guard case .acme(let desired, let options) = source else { return }
        await ACMEWorker(desiredCertificate: desired, accountOptions: options, context: context).run { checkACME() }
    }

    func installCertificates() {
        let newSource = CertificateSource(context.node.view.configuration.https, own: context.service.ownCertificates)
        if newSource != source {
            if case .acme(let before, _) = source, case .acme(before, _) = newSource { endBackoff(for: before) }
            sources.publish(newSource)
            if source.usesClusterCA || source == .off { removeOwnCertificates() }
            if !source.usesClusterCA { installedFromCA = nil }
            if source == .clusterCA { removeACMECertificates() }
            state.withLock {
                $0.problem = nil
                if newSource == .off { $0.report = nil }
            }
        }
        checkOwnCertificates()
        // Public names get their certificate before the CA's replaces the owner's.
        checkACME()
        checkClusterCA()
    }

    /// Retries a failed order at once. New credentials may be the remedy for the failure.
    private func endBackoff(for spec: CertificateSpec) {
        guard context.node.view.node?.records.issuance.history(for: spec).failure != nil else { return }
        context.changes.post { $0.requestRenewal(for: spec) }
    }

    /// Publishes the source's problem. Returns whether it has changed.
    @discardableResult
    private func setProblem(_ problem: String?) -> Bool {
        guard installed.problem != problem else { return false }
        state.withLock { $0.problem = problem }
        return true
    }

    // MARK: - The owner's certificates

    /// Installs the owner's certificates if they have changed.
    private func checkOwnCertificates() {
        guard case .own(let own) = source else { return }
        if let primary = own.primary, (own.primary, own.named) != installedOwn {
            let (pair, summary) = (primary.pair, primary.summary)
            if certificates.hasSource { logger.notice("there is a new certificate of your own") }
            certificates.setSource(id: pair.chainDER ?? []) { _ in pair }
            removeACMECertificates()
            if let named = own.named {
                _ = certificates.install(named.pair, for: (named.summary?.names ?? []).map { $0.lowercased() })
            }
            installedOwn = (primary, own.named)
            let report = CertificateReport(
                source: .files, names: summary?.names ?? [], issuer: summary?.issuer, expires: summary?.notAfter)
            state.withLock { $0.report = report }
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
        guard case .acme(let desired, _) = source, let issuance = context.node.view.node?.records.issuance else {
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
        let (node, now, isClockSet) = (context.node.view.node, MonotonicClock.now(), WallClock.isSynchronized)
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
                installIssuer(from: current, for: names, isClockSet)
                installedFromCA = (current.secret, names, isClockSet, now)
            }
        }
        let caCertificate = source.usesClusterCA ? authority?.certificateDER : nil
        state.withLock { $0.caCertificate = caCertificate }
        switch node.flatMap({ caSchedule.advance($0, at: now) }) {
        case .create:
            if let candidateCA { context.changes.post { $0.createAuthority(candidateCA.secret) } }
        case .recordAge(let age): context.changes.post { $0.advanceAuthorityAge(limit: age) }
        case nil: break
        }
        return secret == nil ? Self.pollInterval.withoutCA : Self.pollInterval.normal
    }

    /// The `.local` names and aliases of these sites. The cluster's CA cannot sign other domains.
    private func localNames(of sites: [HostName]) -> [String] {
        (sites + context.sites.served.aliases(of: sites)).map(\.description).filter { $0.hasSuffix(".local") }
    }

    /// Installs a callback that issues a certificate when a client first connects to one of this node's addresses.
    private func installIssuer(from authority: CertificateAuthority, for names: [String], _ isClockSet: Bool) {
        let logger = logger
        // Backdate by a day for clients with slow clocks. A node whose clock is not set uses the widest possible
        // validity.
        let start =
            isClockSet ? max(WallClock.earliestValidDate, Int64(time(nil)) - 86400) : WallClock.earliestValidDate
        let end = isClockSet ? start + Self.validitySeconds : .max
        let report = CertificateReport(source: .cluster, names: names, expires: isClockSet ? end : nil)
        state.withLock { $0.report = report }
        certificates.setSource(id: authority.certificateDER) { address in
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

extension ServerCertificate {
    fileprivate init(_ issued: Issuance.IssuedCertificate) {
        self.init(chain: issued.chain, key: ACMEClient.pem(ofKey: issued.key) ?? [])
    }
}
