internal import Certificates
internal import ControlAPI
internal import Glibc
internal import LinuxPlatform
internal import Logging
internal import NodeCore
internal import Publishing
internal import Settings
internal import WebServer
internal import Wire

/// Gets a certificate for public names from an issuer on the Internet when it is this node's turn, and gives the web server the one that
/// the nodes have.
struct IssuanceDesk: Sendable {
    private let wish: CertificateWish
    private let details: AccountDetails
    private let certificates: ServerCertificates
    private let facts: Facts
    private let mailbox: Mailbox
    private let logger: Logger

    /// How often it looks for changes: while there is nothing to do, and while there is. Where the nodes can't share what came of a step, the
    /// issuer must not be asked for it again and again.
    private static let pause = (idle: Int64(2), busy: Duration.milliseconds(500), stuck: Duration.seconds(600))
    /// After how many seconds a question about renewal is repeated that has failed.
    private static let checkRetry: Int64 = 3600

    init(
        _ https: Configuration.HTTPS, certificates: ServerCertificates, facts: Facts, mailbox: Mailbox, logger: Logger
    ) {
        wish = CertificateWish(issuer: https.issuer, names: https.names)
        details = AccountDetails(
            email: https.email.isEmpty ? nil : https.email,
            external: https.externalKey.isEmpty ? nil : .init(keyID: https.externalKeyID, key: https.externalKey))
        (self.certificates, self.facts) = (certificates, facts)
        (self.mailbox, self.logger) = (mailbox, logger)
    }

    func run() async {
        var care = IssuanceCare()
        var used: (Issuance.Issued?, Issuance.Issued?)
        var pause = Self.pause.busy
        repeat {
            guard let node = facts.now.node else { continue }
            let (time, issuance) = (Self.time, node.site.issuance)
            if let issued = issuance.issued, (issued, issuance.former) != used {
                used = (issued, issuance.former)
                use(issued, former: issuance.former)
            }
            if issuance.hasRemains { mailbox.post(.site { $0.tidyIssuance(at: $1) }) }
            let notice = issuance.notice(for: wish, at: time)?.text
            if facts.now.certificateProblem != notice { facts.update { $0.certificateProblem = notice } }
            let left = time.map { issuance.nextTry(for: wish, at: $0) - $0 } ?? 0
            pause = left > 0 ? .seconds(min(left, Self.pause.idle)) : Self.pause.busy
            if let step = care.advance(node, for: wish, time: time, at: MonotonicClock.now()) {
                pause = await take(step, issuance) ? Self.pause.busy : Self.pause.stuck
            } else if left > 0, let time, IssuanceCare.isCheckDue(node, for: wish, time: time) {
                pause = await checkRenewal(issuance, at: time) ? Self.pause.busy : Self.pause.stuck
            }
        } while await rest(pause)
    }

    private static var time: Int64? { WallClock.isSet ? Int64(Glibc.time(nil)) : nil }

    private func rest(_ pause: Duration) async -> Bool { (try? await Task.sleep(for: pause)) != nil }

    /// Browsers that ask for its names get it; all others get the one from the cluster's own authority.
    private func use(_ issued: Issuance.Issued, former: Issuance.Issued?) {
        let names = PlainNumbers.list(issued.names)
        if let problem = certificates.use(ServerCertificate(issued), for: issued.names) {
            logger.error("the certificate for \(names) can't be used: \(problem)")
        } else {
            logger.notice("there is a certificate for \(names)")
        }
        guard let former else { return }
        _ = certificates.use(
            ServerCertificate(former), for: former.names.filter { !issued.names.contains($0) }, addition: true)
    }

    /// Asks the issuer when to renew. If it doesn't answer, what it said last stays in force.
    private func checkRenewal(_ issuance: Issuance, at time: Int64) async -> Bool {
        guard let issued = issuance.issued else { return true }
        let window = try? await connected { (send) async throws(IssuerFailure) in
            try await RenewalWindow(of: issued, by: send)
        }
        let retryAfter = window == nil ? Self.checkRetry : window?.retryAfter
        let advice = IssuanceSchedule(issuance, for: wish).advice(
            window: window?.period, retryAfter: retryAfter, at: time)
        return await share(
            { [wish] in $0.changeIssuanceHistory(for: wish, at: $1) { $0.renewal = advice } },
            until: { $0.history?.renewal == advice })
    }

    // MARK: - At the issuer

    private enum Outcome: Sendable {
        case registered(Issuance.Account)
        case ordered(Issuance.Order, Issuance.Account)
        case issued(Issuance.Issued)
    }

    /// False if the nodes can't share what came of it.
    private func take(_ step: IssuanceCare.Step, _ issuance: Issuance) async -> Bool {
        let known = issuance.account.flatMap { $0.issuer == wish.issuer ? $0 : nil }
        let account = known ?? Issuance.Account(issuer: wish.issuer, key: IssuerVisit.newKey(), address: "")
        // Before the issuer hears of it: a node that goes on from here has the same account.
        if known == nil {
            guard await share({ $0.share(account, at: $1) }, until: { $0.account == account }) else { return false }
        }
        do throws(IssuerFailure) {
            let outcome = try await visit(step, account, issuance)
            return await share(outcome, account)
        } catch {
            if error.endsAccount {
                let new = Issuance.Account(issuer: wish.issuer, key: IssuerVisit.newKey(), address: "")
                mailbox.post(.site { $0.share(new, at: $1) })
            }
            return await note(error, during: step, issuance.order)
        }
    }

    private func connected<Result: Sendable>(
        _ work: (@escaping IssuerTransport) async throws(IssuerFailure) -> Result
    ) async throws(IssuerFailure) -> Result {
        let trusted = getenv("SSL_CERT_FILE").map { String(cString: $0) }
        return try await IssuerClient.connected(as: "bramble/\(Version.current)", trusting: trusted, work)
    }

    private func visit(
        _ step: IssuanceCare.Step, _ account: Issuance.Account, _ issuance: Issuance
    ) async throws(IssuerFailure) -> Outcome {
        try await connected { (send) async throws(IssuerFailure) -> Outcome in
            var visit = try await IssuerVisit(account, details: details, by: send)
            if step == .collect, let order = issuance.order { return .issued(try await visit.collect(order)) }
            if step == .order {
                let names = issuance.history(for: wish).namesToOrder
                return .ordered(try await visit.order(wish, names: names, replacing: issuance.issued), visit.account)
            }
            try await visit.register()
            return .registered(visit.account)
        }
    }

    private func share(_ outcome: Outcome, _ before: Issuance.Account) async -> Bool {
        switch outcome {
        case .registered(let account):
            return await share({ $0.share(account, at: $1) }, until: { $0.account == account })
        case .ordered(let order, let account):
            if account != before { mailbox.post(.site { $0.share(account, at: $1) }) }
            return await share({ $0.share(order, at: $1) }, until: { $0.order == order })
        case .issued(let issued):
            let before = history
            let history = before.succeeding(at: Int64(Glibc.time(nil)), names: issued.names)
            log(history, after: before)
            return await share(
                { $0.share(history, issued, endsOrder: true, at: $1) },
                until: { $0.issued == issued && $0.order == nil })
        }
    }

    private var issuance: Issuance { facts.now.node?.site.issuance ?? Issuance(kept: nil) }
    private var history: IssuanceHistory { issuance.history(for: wish) }

    /// All nodes know of a failure, so that none asks too often. People find it in the log when it is a new one.
    private func note(
        _ failure: IssuerFailure, during step: IssuanceCare.Step, _ order: Issuance.Order?
    ) async -> Bool {
        // The daemon stops, or another node has finished what both have tried.
        guard !Task.isCancelled, step != .collect || facts.now.node?.site.issuance.order == order else { return true }
        let (before, time) = (history, Int64(Glibc.time(nil)))
        let next =
            failure.names.isEmpty
            ? before.failing(failure.reason, failure.detail, pause: failure.pause, at: time)
            : IssuanceSchedule(issuance, for: wish).history(after: failure.names, pause: failure.pause, at: time)
        log(next, after: before)
        let endsOrder = step == .collect && (failure.endsOrder || !failure.names.isEmpty)
        return await share({ $0.share(next, nil, endsOrder: endsOrder, at: $1) }, until: { $0.history == next })
    }

    private func log(_ next: IssuanceHistory, after before: IssuanceHistory) {
        guard let new = next.failure, before.failure?.reason != new.reason else { return }
        logger.warning("\(IssuanceNotice(new, wish, failed: next.failedNames).text)")
    }

    /// Gives all nodes something, and waits until this one has it: what comes next follows from that.
    private func share(
        _ change: @escaping @Sendable (inout SiteAgreement, Instant) -> [SiteAgreement.Action],
        until isThere: (Issuance) -> Bool
    ) async -> Bool {
        mailbox.post(.site(change))
        for _ in 0..<100 {
            if let node = facts.now.node, isThere(node.site.issuance) { return true }
            guard await rest(.milliseconds(100)) else { return true }
        }
        logger.warning(
            "the nodes can't share what belongs to the certificate for public names. This node tries again in ten minutes"
        )
        return false
    }
}

extension ServerCertificate {
    fileprivate init(_ issued: Issuance.Issued) {
        self.init(chain: issued.chain, key: IssuerVisit.text(ofKey: issued.key) ?? [])
    }
}
