package import Alerting
internal import FeatureKit
internal import Outside
internal import Wire

/// One request for a site or an app in the cluster's own network, and the rules for its response.
package struct LANVisit: Hashable, Sendable {
    /// What a request is for.
    enum Subject: Hashable, Sendable {
        /// The web server itself. Any status counts.
        case server
        /// The same at an address that a foreign VRRP router may hold, with its own web server.
        case anyServer
        /// The site of a virtual host, or the main site.
        case site(HostName?)
        case app(String)
    }

    /// What stays the same from one plan to the next.
    struct ID: Hashable, Sendable {
        let subject: Subject
        let request: VisitRequest
        let node: NodeID
    }

    var subject: Subject
    package var request: VisitRequest
    /// The node that has the address.
    var node: NodeID
    var nodeName: String
    /// The short IDs of the releases that the site may have now; empty for any.
    var releases: Set<String> = []
    /// Whether the certificate must be valid for the host.
    var checksCertificate = false
    /// Whether no setting sends visitors to this port, so that a firewall may never have opened it.
    package var isOptional = false

    var id: ID { ID(subject: subject, request: request, node: node) }

    /// Returns the condition for an outcome; nil if a visitor would get what the owner has set up.
    package func condition(for outcome: VisitRequest.Outcome) -> Condition? {
        let place = "\(request.address) (\(nodeName))"
        let advice = "A firewall there may block the port, or another program may take its connections."
        // A failure of the port affects all sites and apps, and is reported once.
        return switch outcome {
        case .refused: Self.condition(.server, "Connections to \(place) are refused. \(advice)")
        case .unreachable: Self.condition(.server, "Nothing answers at \(place). \(advice)")
        case .broken: Self.condition(.server, "Connections to \(place) end without an answer. It may have too many.")
        case .answered where subject == .anyServer: nil
        case .answered(let answer, _, _) where !answer.isBramble:
            Self.condition(.server, "Another web server answers at \(place).")
        case .timedOut: Self.condition(subject, "\(request.url) takes too long to answer on \(nodeName).")
        case .answered(let answer, let release, let names):
            problem(status: answer.status, release: release, certificateNames: names).map {
                Self.condition(subject, "\(request.url) \($0) on \(nodeName).")
            }
        }
    }

    private func problem(status: Int, release: String?, certificateNames: [String]) -> String? {
        if checksCertificate, let host = request.host, !host.isCovered(by: certificateNames) {
            return certificateNames.isEmpty
                ? "has an expired or invalid certificate" : "has a certificate for another name"
        }
        guard subject != .server else { return nil }
        // 501 comes from apps that only take other methods.
        if status >= 500, status != 501 { return "answers with error \(status)" }
        guard let release, !releases.isEmpty, !releases.contains(release) else { return nil }
        return "shows the wrong release (\(release.prefix(8)))"
    }

    private static func condition(_ subject: Subject, _ message: String) -> Condition {
        switch subject {
        case .server, .anyServer, .site(nil): Condition(.visitFailed, name: "your site", message: message)
        case .site(let host?): Condition(.visitFailed, "\(host)", message: message)
        case .app(let name): Condition(.appVisitFailed, name, message: message)
        }
    }
}
