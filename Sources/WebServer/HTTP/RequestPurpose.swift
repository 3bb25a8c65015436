/// What a client is going to do with the response, as far as its request tells.
enum RequestPurpose {
    /// A browser shows it as a page.
    case navigation
    /// It's a part of a page, or data.
    case resource
    /// The client accepts anything, and doesn't say.
    case unknown

    init(_ head: RequestHead, in bytes: Span<UInt8>) {
        let headers = HeaderLookup(head)
        let destination = headers.value(of: "sec-fetch-dest", in: bytes).map { bytes.text($0).lowercased() }
        if let destination, destination != "empty" {
            self = ["document", "iframe", "frame"].contains(destination) ? .navigation : .resource
            return
        }
        // A navigation that a service worker passes on has the destination `empty`. It keeps its mode, or at least its `Accept`.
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
