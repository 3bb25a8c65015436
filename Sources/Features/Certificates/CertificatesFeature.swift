package import Alerting
package import ArgumentParser
package import ControlAPI
package import FeatureKit

/// Gives the web server its certificates: the owner's, from the cluster's CA, or from an ACME server.
package enum CertificatesFeature: Feature {
    package static let name = "certificates"
    package static var conditions: [Condition.Code] { [.certificate, .homeCertificate] }
    package static var commands: [any ParsableCommand.Type] { [CertificateCommand.self] }

    package static var supportReports: [(name: String, request: any ControlOperation)] {
        [("certificate.json", GetCertificate())]
    }

    package static var pages: [String: [UInt8]] {
        [
            "index.js": PackageResources.index_js, "advice-rules.js": PackageResources.advice_rules_js,
            "guide.js": PackageResources.guide_js, "settings.js": PackageResources.settings_js,
        ]
    }

    package static func makeJobs(_ context: any FeatureContext) -> [any Job] {
        let manager = CertificateManager(context)
        return [
            manager, ChallengeRecordCleaner(context: context), HomeCertificateMonitor(context, manager: manager),
            CertificateOperations(context: context, manager: manager),
        ]
    }
}

extension Condition.Code {
    static let certificate = Self(
        "certificate", .risk, .certificates, "The certificate needs attention", delay: 10, traits: .local,
        causes: [.offline], recovery: "The certificate is fine again")
    static let homeCertificate = Self(
        "home_certificate", .risk, .certificates, "Check another home's certificate", delay: 10,
        causes: [.offline, .homeGone])
}
