internal import Certificates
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

/// Gives the web server its certificate: from the files that the settings name, or else from the cluster's own authority, and for public
/// names from an issuer.
final class CertificateDesk: Service {
    private let https: Configuration.HTTPS
    private let names: [String]
    private let site: ServedSite
    private let facts: Facts
    private let mailbox: Mailbox
    private let logger: Logger
    /// What the web server asks.
    let certificates = ServerCertificates()
    /// For browsers.
    private let shown = Mutex<[UInt8]?>(nil)

    /// How often it looks for changes, and how often while there is no authority yet.
    private static let pause = (usual: Duration.seconds(30), first: Duration.milliseconds(500))
    /// How long a node shows the same certificates.
    private static let renewal = Duration.seconds(30 * 86400)
    /// How long a certificate holds: phones accept no more than 825 days.
    private static let lifetime: Int64 = 800 * 86400

    init(_ configuration: Configuration, site: ServedSite, facts: Facts, mailbox: Mailbox, logger: Logger) {
        https = configuration.https
        (names, self.site) = (Self.names(of: configuration), site)
        (self.facts, self.mailbox, self.logger) = (facts, mailbox, logger)
    }

    /// The certificate of the authority whose certificates this node shows; nil if there is none.
    var authority: [UInt8]? { shown.withLock { $0 } }

    /// What an issuer gets from this node when it asks for a token, whichever node has ordered a certificate.
    func answer(toIssuer token: String) -> String? { facts.now.node?.site.issuance.order?.answer(to: token) }

    /// What the web server needs for HTTPS; nil if that is off.
    var secure: HTTPServer.Secure? {
        guard https.isOn else { return nil }
        let (facts, logger, port) = (facts, logger, https.port)
        var secure = HTTPServer.Secure(port: port, certificates: certificates) { result in
            switch result {
            case .success:
                facts.update { $0.httpsProblem = nil }
                logger.notice("HTTPS is on port \(port)")
            case .failure:
                let problem =
                    "There is no HTTPS, because port \(port) can't be used: another program has it, or Bramble may not listen there. The site "
                    + "still works over HTTP. Stop the other program, or set a different port under [https]."
                logger.warning("\(problem)")
                facts.update { $0.httpsProblem = problem }
            }
        }
        (secure.redirects, secure.isStrict) = (https.redirects, https.isStrict)
        return secure
    }

    /// What people type: the cluster's name, and this node's own.
    private static func names(of configuration: Configuration) -> [String] {
        let labels = [configuration.floating.publishedName, configuration.node.name].compactMap { $0?.lowercased() }
        let valid = labels.filter { $0.utf8.allSatisfy { $0 < 0x80 && $0 > 0x20 } && !$0.contains(".") }
        return valid.map { $0 + ".local" } + ["localhost"]
    }

    func run() async throws {
        await cancelWhenGracefulShutdown {
            await withDiscardingTaskGroup { group in
                // Also without HTTPS here: other nodes may have it, and one makes the authority for all.
                group.addTask { await self.followAuthority() }
                guard self.https.isOn else { return }
                if !self.https.certificate.isEmpty {
                    group.addTask { await self.followFiles() }
                } else if !self.https.names.isEmpty {
                    let desk = IssuanceDesk(
                        self.https, certificates: self.certificates, facts: self.facts, mailbox: self.mailbox,
                        logger: self.logger)
                    group.addTask { await desk.run() }
                }
            }
        }
    }

    private func rest(_ pause: Duration) async -> Bool { (try? await Task.sleep(for: pause)) != nil }

    // MARK: - Files

    /// Reads the files again when they change: other programs renew them.
    private func followFiles() async {
        var (last, problem): (ServerCertificate?, String?)
        repeat {
            let found: (certificate: ServerCertificate?, problem: String?) = readFiles()
            if let certificate = found.certificate, certificate != last {
                certificates.use { _ in certificate }
                if last != nil { logger.notice("there is a new certificate in \(https.certificate)") }
                last = certificate
                let summary = certificate.leaf.flatMap(CertificateSummary.init)
                let report = CertificateReport(
                    .files, names: summary?.names ?? [], issuer: summary?.issuer, expires: summary?.end)
                facts.update { $0.certificate = report }
            }
            if found.problem != problem {
                problem = found.problem
                let meanwhile = last == nil ? " Until then, there is no HTTPS." : " The old one is used until then."
                let text = problem.map { $0 + (found.certificate == nil ? meanwhile : "") }
                if let text { logger.error("\(text)") }
                facts.update { $0.certificateProblem = text }
            }
        } while await rest(last == nil ? .seconds(5) : Self.pause.usual)
    }

    private func readFiles() -> (ServerCertificate?, String?) {
        var parts: [[UInt8]] = []
        for path in [https.certificate, https.key] {
            do throws(SystemError) {
                parts.append(try WholeFile.read(path, limit: 1 << 20))
            } catch {
                let advice = error.code == ENOENT ? "Put the file there." : "Make it readable for the user bramble."
                return (nil, "\(error). HTTPS needs it. \(advice)")
            }
        }
        let certificate = ServerCertificate(chain: parts[0], key: parts[1])
        return switch certificate.trouble(at: WallClock.isSet ? Int64(time(nil)) : nil) {
        case nil: (certificate, nil)
        case .unusable(let reason): (nil, "\(https.certificate) and \(https.key) can't be used: \(reason).")
        case .expired:
            (nil, "The certificate in \(https.certificate) has expired, so browsers refuse it. Renew it.")
        case .expires(let days):
            (
                certificate,
                "The certificate in \(https.certificate) expires in \(PlainNumbers.count(Int(days), "day")). Renew it."
            )
        }
    }

    // MARK: - The cluster's own authority

    private func followAuthority() async {
        let isUsed = https.isOn && https.certificate.isEmpty
        var (used, issuedAt, clockWasSet): ([UInt8]?, Instant?, Bool) = (nil, nil, false)
        var usedNames: [String] = []
        var care = AuthorityCare()
        var secret: [UInt8]?
        // Until the cluster has an authority, HTTPS works with this one, which no browser can know.
        let own = try? Authority(from: WallClock.buildDate)
        repeat {
            let (node, now, clockIsSet) = (facts.now.node, MonotonicClock.now(), WallClock.isSet)
            secret = node?.site.authority
            let authority = secret.flatMap { Authority(secret: $0) }
            let names =
                names
                + localNames(
                    of: node?.site.hosts.compactMap(\.site).filter { AppSite.app(of: $0) == nil } ?? [])
            let isOld = issuedAt.map { $0.advanced(by: Self.renewal) <= now } ?? true
            let isOther = isOld || clockIsSet != clockWasSet || names != usedNames
            if isUsed, let current = authority ?? own, isOther || current.secret != used {
                issue(by: current, for: names, clockIsSet)
                (used, issuedAt, clockWasSet, usedNames) = (current.secret, now, clockIsSet, names)
            }
            shown.withLock { $0 = isUsed ? authority?.encoded : nil }
            switch node.flatMap({ care.advance($0, at: now) }) {
            case .found: if let own { mailbox.post(.site { $0.found(own.secret, at: $1) }) }
            case .confirm(let age): mailbox.post(.site { $0.confirmAuthority(age: age, at: $1) })
            case nil: break
            }
        } while await rest(secret == nil ? Self.pause.first : Self.pause.usual)
    }

    /// The names of hosts with a site of their own, as far as the authority may vouch for them.
    private func localNames(of sites: [HostName]) -> [String] {
        (sites + site.otherNames(of: sites)).map(\.description).filter { $0.hasSuffix(".local") }
    }

    /// Certificates are made when a browser first asks for one of this node's addresses.
    private func issue(by authority: Authority, for names: [String], _ clockIsSet: Bool) {
        let logger = logger
        // A day back, for browsers whose clocks are slow. A node that doesn't know the time can't tell which years are meant.
        let start = clockIsSet ? max(WallClock.buildDate, Int64(time(nil)) - 86400) : WallClock.buildDate
        let end = clockIsSet ? start + Self.lifetime : .max
        let report = CertificateReport(.cluster, names: names, issuer: nil, expires: clockIsSet ? end : nil)
        facts.update { $0.certificate = report }
        certificates.use { address in
            do throws(Authority.Failure) {
                let issued = try authority.issue(for: names, [address].compactMap { $0 }, during: start..<end)
                return ServerCertificate(chain: issued.chain, key: issued.key)
            } catch {
                logger.error("no certificate could be made: \(error)")
                return nil
            }
        }
    }
}
