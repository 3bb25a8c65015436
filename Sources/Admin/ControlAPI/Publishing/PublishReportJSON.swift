/// A publish report as commands and uploads return it. A rejection also gets the `ok` and `error` fields that all other
/// commands use.
public struct PublishReportJSON: Encodable {
    private let report: PublishReport

    private enum Key: String, CodingKey { case ok, error }

    /// Wraps a report for encoding.
    public init(report: PublishReport) { self.report = report }

    /// Encodes the report's own fields, plus `ok` and `error` for a rejection.
    public func encode(to encoder: any Encoder) throws {
        try report.encode(to: encoder)
        guard let rejectionReason = report.outcome.rejectionReason else { return }
        var container = encoder.container(keyedBy: Key.self)
        try container.encode(false, forKey: .ok)
        try container.encode(rejectionReason, forKey: .error)
    }
}
