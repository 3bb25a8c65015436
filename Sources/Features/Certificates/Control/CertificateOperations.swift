internal import ClusterState
internal import ControlAPI
internal import Dashboard
internal import FeatureKit

/// Returns a report on the certificate that clients get.
struct GetCertificate: ControlOperation {
    typealias Output = CertificateReport
    static let signature = Signature.flat("certificate", output: ["certificate"])
    static let endpoints: [Endpoint<CertificateReport>] = [
        .init(
            .get, "/api/certificate", scope: .admin,
            summary: "Returns the certificate's names, issuer and expiry, and the state of its renewal.")
    ]

    var permissions: [Permission] { [.group] }
    var isWatchable: Bool { true }
}

/// Requests a new certificate from the ACME server now.
struct RenewCertificate: ControlOperation {
    typealias Output = CertificateReport
    static let signature = Signature.flat("renew_certificate", output: ["certificate"])
    static let endpoints: [Endpoint<CertificateReport>] = [
        .init(
            .post, "/api/certificate/renew", scope: .admin,
            summary: "Asks the issuer for a new certificate now, without waiting for it.")
    ]

    var permissions: [Permission] { [.group] }
    var persistence: Persistence { .records }
}

/// Answers the operations and the routes about certificates.
struct CertificateOperations: Job {
    let context: any FeatureContext
    let manager: CertificateManager

    var stopStage: StopStage { .afterNode }
    var routes: [Route] { CertificateRoutes.all(manager) }

    var handlers: [OperationHandler] {
        [
            .init(GetCertificate.self) { _ in try await report { _ in } },
            .init(RenewCertificate.self) { _ in
                let spec = try CertificateStatus(context, manager.installed).renewable()
                return try await report { $0.requestRenewal(for: spec) }
            },
        ]
    }

    /// Reports on the node thread's records after a change. Those in `NodeAccess.view` may still lack a renewal, which
    /// the command would take for its end.
    private func report(after change: @escaping @Sendable (inout RecordReplica) -> Void) async throws
        -> CertificateReport
    {
        let (results, continuation) = AsyncStream.makeStream(of: SharedRecords.self)
        context.changes.post {
            change(&$0)
            continuation.yield($0.records)
        }
        for await records in results { return try CertificateStatus(context, manager.installed).report(records) }
        throw Refusal("this node is stopping; ask another one")
    }
}
