extension RecordKey<Issuance.Account> {
    /// The cluster's ACME account.
    public static var acmeAccount: Self { Self("account") }
}

extension RecordKey<Issuance.Order> {
    /// The pending order. Every node needs it to respond to the challenges.
    public static var acmeOrder: Self { Self("order") }
}

extension RecordKey<Issuance.IssuedCertificate> {
    static var acmeCertificate: Self { Self("certificate") }
    /// An earlier certificate, kept while it covers names that the current one lacks.
    static var acmePreviousCertificate: Self { Self("former") }
}

extension RecordKey<IssuanceHistory> {
    static var acmeHistory: Self { Self("history") }
}

extension RecordReplica {
    /// Replicates the outcome of an attempt. `issued` replaces the current certificate, and `endsOrder` removes the
    /// order.
    public mutating func recordAttempt(
        _ history: IssuanceHistory, issued: Issuance.IssuedCertificate?, endsOrder: Bool
    ) {
        if let issued {
            let (current, missingNames) = (records.issuance, issued.spec.names.filter { !issued.names.contains($0) })
            let previous = [current.issued, current.previous].compactMap { $0 }.first {
                $0.validity.upperBound > issued.validity.lowerBound && $0.names.contains(where: missingNames.contains)
            }
            write(previous, to: .acmePreviousCertificate)
            write(issued, to: .acmeCertificate)
        }
        write(history, to: .acmeHistory)
        if endsOrder { write(nil, to: .acmeOrder) }
    }

    /// Modifies the history for `spec` on every node.
    public mutating func updateIssuanceHistory(for spec: CertificateSpec, _ change: (inout IssuanceHistory) -> Void) {
        var history = records.issuance.history(for: spec)
        change(&history)
        write(history, to: .acmeHistory)
    }

    /// Requests a new certificate now, regardless of the schedule.
    public mutating func requestRenewal(for spec: CertificateSpec) {
        updateIssuanceHistory(for: spec) { history in
            if history.nextOrder == .whenDue { history.nextOrder = .requested }
            // Nodes of older versions check only the retry time.
            history.failure?.retryAt = 0
        }
    }

    /// Removes the unused record parts that concurrent writes by two nodes left behind.
    public mutating func removeOrphanedIssuanceParts() {
        removeOrphanedParts(of: .acmeOrder)
        removeOrphanedParts(of: .acmeCertificate)
        removeOrphanedParts(of: .acmePreviousCertificate)
    }
}
