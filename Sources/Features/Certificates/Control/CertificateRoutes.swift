internal import ControlAPI
internal import Dashboard

/// The certificate for HTTPS, and the cluster's authority.
enum CertificateRoutes {
    struct OwnCertificateFiles: Codable, Sendable {
        /// The certificate and its chain, as PEM.
        var chain: String
        /// The private key, as PEM; nil if it is in `chain`.
        var key: String?
    }

    private static let authorityType = "application/x-x509-ca-cert"

    static func all(_ manager: CertificateManager) -> [Route] {
        [
            Route(
                .put, "/api/certificate", scope: .admin, summary: "Gives all nodes a certificate of your own.",
                body: OwnCertificateFiles.self, maxBodySize: 80 << 10, returns: SettingsChangeReport.self
            ) { call, files in
                try await call.change(.setCertificate(pem: files.chain + "\n" + (files.key ?? "")))
            },
            Route(
                .delete, "/api/certificate", scope: .admin, summary: "Goes back to the cluster's certificates.",
                returns: SettingsChangeReport.self
            ) { call in
                try await call.change(.unset(path: "https.certificate"))
            },
            .download(
                "/api/certificate/authority", scope: .admin,
                summary: "Returns the certificate of the cluster's authority.",
                produces: authorityType
            ) { _ in
                guard let certificate = manager.caCertificate else {
                    throw APIError.notFound(
                        "This cluster has no authority of its own. Either it has just started, or it uses other certificates."
                    )
                }
                return .stream(authorityType, fileName: "bramble-authority.crt") { try await $0(certificate) }
            },
        ]
    }
}
