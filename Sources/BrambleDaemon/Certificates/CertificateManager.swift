internal import Certificates
internal import ClusterState
internal import ControlAPI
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

/// Provides the web server's TLS certificates: from the configured files, or else from the cluster's CA and, for public
/// names, through ACME.
final class CertificateManager: Service {
    private let https: Configuration.HTTPS
    private let nodeName: String
    /// The first label of the cluster's mDNS name; nil if it has none.
    private let mdnsLabel: Mutex<String?>
    private let site: ServedSite
    private let daemonState: DaemonState
    private let mailbox: Mailbox
    private let logger: Logger
    /// The certificate store that the web server consults for TLS handshakes.
    let certificates = ServerCertificateStore()
    /// The storage of `caCertificate`.
    private let activeCACertificate = Mutex<[UInt8]?>(nil)
    /// Each element starts a round of `maintainClusterCA`.
    private let checkRequests: AsyncStream<Void>
    private let checkContinuation: AsyncStream<Void>.Continuation

    /// The polling interval: `normal`, or `withoutCA` while the cluster has no CA yet.
    private static let pollInterval = (normal: Duration.seconds(30), withoutCA: Duration.milliseconds(500))
    /// The interval at which the node reissues its certificates from the cluster's CA.
    private static let reissueInterval = Duration.seconds(30 * 86400)
    /// The validity of those certificates. Phones accept at most 825 days.
    private static let validitySeconds: Int64 = 800 * 86400

    init(_ configuration: Configuration, site: ServedSite, daemonState: DaemonState, mailbox: Mailbox, logger: Logger) {
        https = configuration.https
        (nodeName, self.site) = (configuration.node.name, site)
        mdnsLabel = Mutex(configuration.floating.publishedName)
        (checkRequests, checkContinuation) = AsyncStream.makeStream(of: Void.self, bufferingPolicy: .bufferingNewest(1))
        (self.daemonState, self.mailbox, self.logger) = (daemonState, mailbox, logger)
    }

    /// The DER certificate of the cluster's CA, for installing in browsers; nil if this node does not use that CA.
    var caCertificate: [UInt8]? { activeCACertificate.withLock { $0 } }

    /// The response to an ACME HTTP-01 challenge, whichever node placed the order; nil for an unknown token.
    func keyAuthorization(forToken token: String) -> String? {
        daemonState.snapshot.node?.records.issuance.order?.keyAuthorization(forToken: token)
    }

    /// The web server's HTTPS configuration; nil if HTTPS is off.
    var httpsConfiguration: HTTPServer.HTTPSConfiguration? {
        guard https.isEnabled else { return nil }
        let (daemonState, logger, port) = (daemonState, logger, https.port)
        var configuration = HTTPServer.HTTPSConfiguration(port: port, certificates: certificates) { result in
            switch result {
            case .success:
                daemonState.update { $0.httpsProblem = nil }
                logger.notice("HTTPS is on port \(port)")
            case .failure:
                let problem =
                    "There is no HTTPS, because port \(port) can't be used: another program has it, or Bramble may not listen there. The site "
                    + "still works over HTTP. Stop the other program, or set a different port under [https]."
                logger.warning("\(problem)")
                daemonState.update { $0.httpsProblem = problem }
            }
        }
        (configuration.redirectsHTTP, configuration.sendsHSTS) = (https.redirectsHTTP, https.usesHSTS)
        return configuration
    }

    /// The `.local` names of the cluster and of this node, plus `localhost`.
    private var defaultNames: [String] {
        let clusterLabel: String? = mdnsLabel.withLock { $0 }
        let labels = [clusterLabel, nodeName].compactMap { $0?.lowercased() }
        let valid = labels.filter { $0.utf8.allSatisfy { $0 < 0x80 && $0 > 0x20 } && !$0.contains(".") }
        return valid.map { $0 + ".local" } + ["localhost"]
    }

    func run() async throws {
        await cancelWhenGracefulShutdown {
            await withDiscardingTaskGroup { group in
                // Runs even if HTTPS is off here: other nodes may use HTTPS, and one node creates the CA for all.
                group.addTask { await self.maintainClusterCA() }
                guard self.https.isEnabled else { return }
                if !self.https.certificateFile.isEmpty {
                    group.addTask { await self.watchCertificateFiles() }
                } else if !self.https.names.isEmpty {
                    let worker = ACMEWorker(
                        self.https, certificates: self.certificates, daemonState: self.daemonState,
                        mailbox: self.mailbox,
                        logger: self.logger)
                    group.addTask { await worker.run() }
                }
            }
        }
    }

    // MARK: - Certificate files

    /// Reloads the certificate files when they change, because other programs renew them.
    private func watchCertificateFiles() async {
        var (installed, problem): (ServerCertificate?, String?)
        repeat {
            let loaded: (certificate: ServerCertificate?, problem: String?) = loadCertificateFiles()
            if let certificate = loaded.certificate, certificate != installed {
                certificates.setSource { _ in certificate }
                if installed != nil { logger.notice("there is a new certificate in \(https.certificateFile)") }
                installed = certificate
                let summary = certificate.leaf.flatMap(CertificateSummary.init)
                let report = CertificateReport(
                    .files, names: summary?.names ?? [], issuer: summary?.issuer, expires: summary?.notAfter)
                daemonState.update { $0.certificate = report }
            }
            if loaded.problem != problem {
                problem = loaded.problem
                let consequence =
                    installed == nil ? " Until then, there is no HTTPS." : " The old one is used until then."
                let text = problem.map { $0 + (loaded.certificate == nil ? consequence : "") }
                if let text { logger.error("\(text)") }
                daemonState.update { $0.certificateProblem = text }
            }
        } while await sleepUnlessCancelled(installed == nil ? .seconds(5) : Self.pollInterval.normal)
    }

    /// Returns the certificate if it is usable, and an error or warning message if there is one.
    private func loadCertificateFiles() -> (ServerCertificate?, String?) {
        var fileContents: [[UInt8]] = []
        for path in [https.certificateFile, https.keyFile] {
            do throws(SystemError) {
                fileContents.append(try WholeFile.read(path, limit: 1 << 20))
            } catch {
                let advice = error.code == ENOENT ? "Put the file there." : "Make it readable for the user bramble."
                return (nil, "\(error). HTTPS needs it. \(advice)")
            }
        }
        let certificate = ServerCertificate(chain: fileContents[0], key: fileContents[1])
        return switch certificate.warning(at: WallClock.isSynchronized ? Int64(time(nil)) : nil) {
        case nil: (certificate, nil)
        case .unusable(let reason): (nil, "\(https.certificateFile) and \(https.keyFile) can't be used: \(reason).")
        case .expired:
            (nil, "The certificate in \(https.certificateFile) has expired, so browsers refuse it. Renew it.")
        case .expires(let days):
            (
                certificate,
                "The certificate in \(https.certificateFile) expires in \(HumanFormat.count(Int(days), "day")). Renew it."
            )
        }
    }

    // MARK: - The cluster's CA

    /// Creates the cluster's CA when `ClusterCASchedule` selects this node, and keeps this node's certificates issued
    /// by the current CA.
    private func maintainClusterCA() async {
        let usesClusterCA = https.isEnabled && https.certificateFile.isEmpty
        var (usedSecret, issuedAt, wasClockSet): ([UInt8]?, Instant?, Bool) = (nil, nil, false)
        var usedNames: [String] = []
        var schedule = ClusterCASchedule()
        // Until the cluster has a CA, HTTPS uses this one, which no browser trusts yet.
        let candidateCA = try? CertificateAuthority(from: WallClock.earliestValidDate)
        var timer: Task<Void, Never>?
        checkContinuation.yield()
        for await _ in checkRequests {
            let (node, now, isClockSet) = (daemonState.snapshot.node, MonotonicClock.now(), WallClock.isSynchronized)
            let secret = node?.records.authority
            let authority = secret.flatMap { CertificateAuthority(secret: $0) }
            let names =
                defaultNames
                + localNames(
                    of: node?.site.hosts.compactMap(\.site).filter { AppSite.app(of: $0) == nil } ?? [])
            let isDue = issuedAt.map { $0.advanced(by: Self.reissueInterval) <= now } ?? true
            let needsReissue = isDue || isClockSet != wasClockSet || names != usedNames
            if usesClusterCA, let current = authority ?? candidateCA, needsReissue || current.secret != usedSecret {
                installCertificates(from: current, for: names, isClockSet)
                (usedSecret, issuedAt, wasClockSet, usedNames) = (current.secret, now, isClockSet, names)
            }
            activeCACertificate.withLock { $0 = usesClusterCA ? authority?.certificateDER : nil }
            switch node.flatMap({ schedule.advance($0, at: now) }) {
            case .create:
                if let candidateCA { mailbox.post(.updateRecords { $0.createAuthority(candidateCA.secret) }) }
            case .recordAge(let age): mailbox.post(.updateRecords { $0.advanceAuthorityAge(limit: age) })
            case nil: break
            }
            let delay = secret == nil ? Self.pollInterval.withoutCA : Self.pollInterval.normal
            timer?.cancel()
            timer = Task {
                guard await sleepUnlessCancelled(delay) else { return }
                self.checkContinuation.yield()
            }
        }
        timer?.cancel()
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
    var subscriptions: [SettingsSubscription] {
        [SettingsSubscription(to: \.floating.publishedName) { self.setMDNSLabel($0) }]
    }

    /// Changes the cluster's `.local` name, and has the certificates reissued if their names differ.
    private func setMDNSLabel(_ label: String?) {
        mdnsLabel.withLock { $0 = label }
        checkContinuation.yield()
    }
}
