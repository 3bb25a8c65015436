import Settings

@testable import Alerts
@testable import DeploySources

/// The target for pasted names and addresses.
extension FuzzTarget {
    /// A converted name is stable, and a valid URL is never changed.
    static let pastedInput = FuzzTarget("pasted-input", maxLength: 600) {
        [
            "Jörg's Blog", "me:pw@gitlab.com/a/b/-/blob/main/docs/index.html?at=b#c", "arn:aws:s3:::site/*",
            "https://site.s3.fr-par.scw.cloud/a", "dash.cloudflare.com/0a/r2/eu/buckets/site", "nas:9001/browser/site",
            "https://ntfy.sh/t?bramble-login&auth=QmFzaWMgWVRwaQ", "bücher.рф",
        ].map { Array($0.utf8) }
    } check: { bytes throws(Violation) in
        let text = String(decoding: bytes, as: UTF8.self)
        _ = (PastedBucket(text), PastedRepository(text), Pasted.host(text), AlertLogin(stored: text))
        try require(Pasted.name(Pasted.name(text)) == Pasted.name(text), "a name changes again")
        try require(!URLText.isValid(text) || Pasted.url(text) == text, "a valid URL changes")
    }
}
