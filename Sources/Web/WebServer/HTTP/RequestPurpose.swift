internal import HTTPCore

/// Whether a request is a page navigation or a subresource fetch, judged by its `Sec-Fetch-*` and `Accept` headers.
enum RequestPurpose {
    /// A browser will display the response as a page.
    case navigation
    /// A subresource of a page, or data.
    case resource
    /// The client accepts anything and gives no hint.
    case unknown

    init(_ head: RequestHead, in bytes: Span<UInt8>) {
        let headers = HeaderLookup(head)
        let destination = headers.value(of: "sec-fetch-dest", in: bytes).map { bytes.text($0).lowercased() }
        if let destination, destination != "empty" {
            self = ["document", "iframe", "frame"].contains(destination) ? .navigation : .resource
            return
        }
        // A navigation forwarded by a service worker has the destination `empty`, but keeps its mode or at least its
        // `Accept`.
        let mode = headers.value(of: "sec-fetch-mode", in: bytes).map { bytes.text($0).lowercased() }
        let types = (headers.joined("accept", in: bytes) ?? "*/*").lowercased().split(separator: ",").map {
            $0.drop { $0 == " " }
        }
        if mode == "navigate" || types.contains(where: { $0.hasPrefix("text/html") }) {
            self = .navigation
        } else {
            self = destination == nil && types.contains { $0.hasPrefix("*/*") } ? .unknown : .resource
        }
    }
}
