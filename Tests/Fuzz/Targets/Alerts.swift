import Alerting
import ClusterState
import Outside
import Settings
import Wire

@testable import Alerts

extension FuzzTarget {
    /// What alerts take from others: a target's response, a record, a node's name and a URL.
    static let alertInputs = FuzzTarget("alert-inputs", maxLength: 1000) {
        [
            #"{"retry_after":1.5,"parameters":{"retry_after":3}}"#, "\u{1}\u{5}phone", "<!here> @a",
            "https://a.org/b?c=d",
        ]
        .map { Array($0.utf8) }
    } check: { bytes throws(Violation) in
        let text = String(decoding: bytes, as: UTF8.self)
        let pause = AlertClient.error(in: OutsideHTTPResponse(status: 429, body: bytes))?.retryAfter ?? .zero
        try require((Duration.seconds(1)...Duration.seconds(3600)).contains(pause), "the pause is out of range")
        var reader = ByteReader(bytes)
        let receipt = try? AlertReceipt(from: &reader)
        try require(receipt?.targets.count ?? 0 <= AlertTarget.maxCount, "a receipt has too many targets")
        let alert = Alert(AlertObservation(AlertSubject(.nodeGone, "1"), name: text, .ok, detail: text), .raised)
        let url = URLText.isValid(text) ? text : "https://example.org"
        for kind in AlertTarget.Kind.allCases {
            let request = AlertRequest.make(AlertMessage([alert], home: text), for: AlertTarget(kind: kind, url: url))
            try require(URLText.isValid(request.url), "the URL has become invalid")
            try require(kind != .slack || request.body?.contains(0x3C) == false, "a name has markup for Slack")
        }
    }
}
