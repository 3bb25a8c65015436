public import Wire

/// Replicates the ACME state, so that all nodes have the certificate that one node obtains.
extension SiteReplication {
    /// Replicates the cluster's ACME account.
    public mutating func replicate(_ account: Issuance.Account, at now: Instant) -> [Action] {
        replicate(Issuance.accountRecord, at: now) { $0.account(account) }
    }

    /// Replicates an order, so that every node can respond to its challenges.
    public mutating func replicate(_ order: Issuance.Order, at now: Instant) -> [Action] {
        replicate(Issuance.orderRecord, at: now) { $0.order(order) }
    }

    /// Replicates the outcome of an attempt. `issued` replaces the current certificate, and `invalidatesOrder` deletes
    /// the order.
    public mutating func replicate(
        _ history: IssuanceHistory, _ issued: Issuance.IssuedCertificate?, endsOrder: Bool, at now: Instant
    ) -> [Action] {
        var actions: [Action] = []
        if let issued {
            let (known, lacking) = (Issuance(records), issued.spec.names.filter { !issued.names.contains($0) })
            let former = [known.issued, known.previous].compactMap { $0 }.first {
                $0.validity.upperBound > issued.validity.lowerBound && $0.names.contains(where: lacking.contains)
            }
            actions +=
                former.map { former in replicate(Issuance.previousRecord, at: now) { $0.issued(former) } }
                ?? replicate(Issuance.previousRecord, multipart: nil, at: now)
            actions += replicate(Issuance.issuedRecord, at: now) { $0.issued(issued) }
        }
        actions += replicate(Issuance.historyRecord, at: now) { $0.issuanceHistory(history) }
        return endsOrder ? actions + replicate(Issuance.orderRecord, multipart: nil, at: now) : actions
    }

    /// Modifies the history for `spec` on every node.
    public mutating func updateIssuanceHistory(
        for spec: CertificateSpec, at now: Instant, _ change: (inout IssuanceHistory) -> Void
    ) -> [Action] {
        var history = Issuance(records).history(for: spec)
        change(&history)
        return replicate(history, nil, endsOrder: false, at: now)
    }

    /// Requests a new certificate now, regardless of the schedule.
    public mutating func requestRenewal(for spec: CertificateSpec, at now: Instant) -> [Action] {
        updateIssuanceHistory(for: spec, at: now) { history in
            if history.nextOrder == .whenDue { history.nextOrder = .requested }
            // Nodes of older versions check only the retry time.
            history.failure?.retryAt = 0
        }
    }

    /// Deletes the unused record parts that concurrent writes by two nodes left behind.
    public mutating func removeOrphanedIssuanceParts(at now: Instant) -> [Action] {
        [Issuance.orderRecord, Issuance.issuedRecord, Issuance.previousRecord].filter(records.hasOrphanedParts).flatMap
        { name in
            replicate(name, multipart: records.multipartValue(name), at: now)
        }
    }

    private mutating func replicate(_ name: String, at now: Instant, _ write: (inout ByteWriter) -> Void) -> [Action] {
        var writer = ByteWriter(capacity: 4096)
        write(&writer)
        return replicate(name, multipart: writer.bytes, at: now)
    }

    private mutating func replicate(_ name: String, multipart value: [UInt8]?, at now: Instant) -> [Action] {
        lineage.establishOrigin(from: keyFingerprint)
        let changed = records.set(name, toMultipart: value, by: node)
        return changed.isEmpty ? [] : broadcast(changed) + reconcile(at: now)
    }
}
