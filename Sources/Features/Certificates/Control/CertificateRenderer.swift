internal import Settings

/// Renders a certificate report for `bramble certificate`.
struct CertificateRenderer {
    let report: CertificateReport

    /// The rendered output. Every line ends with a newline.
    var text: String {
        let defaultIssuer = report.source == .cluster ? "this cluster's own authority" : "unknown"
        let names = report.names + (report.source == .cluster ? ["the nodes' addresses"] : [])
        let noNamesText = report.expires == nil ? "none: there is no certificate yet" : "no host names"
        var rows = [
            ("Names", names.isEmpty ? noNamesText : names.joined(separator: ", ")),
            ("Issuer", report.issuer ?? defaultIssuer),
            (
                "Expires",
                report.expires.map(Self.formatDate) ?? (report.source == .cluster ? "it's renewed automatically" : "-")
            ),
        ]
        if report.source == .acme {
            let nextAttempt = report.nextAttempt.map(Self.formatDate) ?? "when this node knows the time"
            rows.append(("Next attempt", report.isRenewing ? "under way" : nextAttempt))
        }
        rows.append(("Last error", report.lastError ?? "none"))
        rows += report.failedNames.map {
            ("Failed name", $0.error.hasPrefix($0.name) ? $0.error : "\($0.name): \($0.error)")
        }
        return rows.map { label, value in
            label + ":" + String(repeating: " ", count: 14 - label.count) + TerminalText.escape(value) + "\n"
        }.joined()
    }

    private static func formatDate(_ seconds: Int64) -> String { DateText.format(UInt64(clamping: seconds)) }
}
