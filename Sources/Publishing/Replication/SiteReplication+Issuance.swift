public import Wire

/// Certificates for public names: what one node gets from an issuer, all nodes have.
extension SiteAgreement {
    /// The cluster has this account with an issuer.
    public mutating func share(_ account: Issuance.Account, at now: Instant) -> [Action] {
        share(Issuance.account, at: now) { $0.account(account) }
    }

    /// All nodes are to answer what the issuer asks for this order.
    public mutating func share(_ order: Issuance.Order, at now: Instant) -> [Action] {
        share(Issuance.order, at: now) { $0.order(order) }
    }

    /// How the last try went. If it has ended, its order goes; a certificate that came of it takes the place of the last one.
    public mutating func share(
        _ history: IssuanceHistory, _ issued: Issuance.Issued?, endsOrder: Bool, at now: Instant
    ) -> [Action] {
        var actions: [Action] = []
        if let issued {
            let (known, lacking) = (Issuance(records), issued.wish.names.filter { !issued.names.contains($0) })
            let former = [known.issued, known.former].compactMap { $0 }.first {
                $0.period.upperBound > issued.period.lowerBound && $0.names.contains(where: lacking.contains)
            }
            actions +=
                former.map { former in share(Issuance.former, at: now) { $0.issued(former) } }
                ?? share(Issuance.former, whole: nil, at: now)
            actions += share(Issuance.issued, at: now) { $0.issued(issued) }
        }
        actions += share(Issuance.history, at: now) { $0.issuanceHistory(history) }
        return endsOrder ? actions + share(Issuance.order, whole: nil, at: now) : actions
    }

    /// Changes the history for these settings, on every node.
    public mutating func changeIssuanceHistory(
        for wish: CertificateWish, at now: Instant, _ change: (inout IssuanceHistory) -> Void
    ) -> [Action] {
        var history = Issuance(records).history(for: wish)
        change(&history)
        return share(history, nil, endsOrder: false, at: now)
    }

    /// Somebody wants a new certificate now, whatever the schedule says.
    public mutating func requestRenewal(for wish: CertificateWish, at now: Instant) -> [Action] {
        changeIssuanceHistory(for: wish, at: now) { history in
            if history.nextOrder == .whenDue { history.nextOrder = .requested }
            // A node of an earlier version only looks at this.
            history.failure?.retry = 0
        }
    }

    /// Removes what remains where two nodes wrote at once.
    public mutating func tidyIssuance(at now: Instant) -> [Action] {
        [Issuance.order, Issuance.issued, Issuance.former].filter(records.hasSurplusParts).flatMap { name in
            share(name, whole: records.whole(name), at: now)
        }
    }

    private mutating func share(_ name: String, at now: Instant, _ write: (inout ByteWriter) -> Void) -> [Action] {
        var writer = ByteWriter(capacity: 4096)
        write(&writer)
        return share(name, whole: writer.bytes, at: now)
    }

    private mutating func share(_ name: String, whole value: [UInt8]?, at now: Instant) -> [Action] {
        lineage.begin(under: keyMark)
        let changed = records.set(name, toWhole: value, by: node)
        return changed.isEmpty ? [] : hand(changed) + settle(at: now)
    }
}
