internal import FoundationEssentials
internal import Outside

/// Sends alerts and heartbeats. Each call makes one request; the caller retries.
struct AlertClient: Sendable {
    let http: any OutsideHTTPTransport

    /// The pause after a 429 that doesn't name one.
    private static let defaultPause = Duration.seconds(60)

    /// Sends a message. Returns nil if the target has taken it.
    func send(_ message: AlertMessage, to target: AlertTarget) async -> DeliveryError? {
        await execute(at: target.url) { url in
            var target = target
            target.url = url
            return AlertRequest.make(message, for: target)
        }
    }

    /// Pings a heartbeat URL, as healthchecks.io and Uptime Kuma expect it. Returns nil if the server has taken it.
    func ping(_ url: String) async -> DeliveryError? { await execute(at: url) { OutsideHTTPRequest(url: $0) } }

    /// Returns nil if the target's server answers at all. No message or secret is sent.
    func probe(_ target: AlertTarget) async -> DeliveryError? {
        let error = await execute(OutsideHTTPRequest(method: "HEAD", url: target.serverURL))
        return error?.isUnreachable == true ? error : nil
    }

    /// Sends the request for a stored URL, with that URL's credentials in a header.
    private func execute(at url: String, _ makeRequest: (String) -> OutsideHTTPRequest) async -> DeliveryError? {
        guard let login = AlertLogin(stored: url) else { return await execute(makeRequest(url)) }
        // Encoding Base64 text again never yields the two digits in which base64url differs.
        let padded = login.encodedHeader + String(repeating: "=", count: -login.encodedHeader.utf8.count & 3)
        let header = (Data(base64Encoded: padded) ?? Data()).filter { (0x20...0x7E).contains($0) }
        var request = makeRequest(login.url)
        request.headers["Authorization"] = String(decoding: header, as: UTF8.self)
        return await execute(request)
    }

    private func execute(_ request: OutsideHTTPRequest) async -> DeliveryError? {
        do { return Self.error(in: try await http.send(request)) } catch {
            return DeliveryError("It can't be reached: \(error).", isUnreachable: true)
        }
    }

    /// Returns the error that a response means; nil for success. It never has text from the response, which may repeat
    /// the secret URL.
    static func error(in response: OutsideHTTPResponse) -> DeliveryError? {
        let advice: String
        switch response.status {
        case 200..<300: return nil
        case 300..<400: advice = "That is a redirect. Use the URL that it leads to."
        case 401, 403: advice = "Check the token and the URL."
        case 404, 405, 410: advice = "Check the URL."
        case 429: advice = "It has had too many requests."
        case 400..<500: advice = "Check the kind and the other settings."
        default: advice = "The server has a problem."
        }
        let pause = [response.retryAfter, pauseInBody(of: response)].compactMap { $0 }.max()
        return DeliveryError(
            "It answers with the status \(response.status). \(advice)",
            retryAfter: pause ?? (response.status == 429 ? defaultPause : nil))
    }

    /// The `retry_after` of Discord and Telegram, from a second to an hour.
    private static func pauseInBody(of response: OutsideHTTPResponse) -> Duration? {
        guard response.status == 429, let body = try? JSONDecoder().decode(RateLimit.self, from: Data(response.body)),
            let seconds = body.seconds ?? body.parameters?.seconds, seconds.isFinite
        else { return nil }
        return .seconds(Int(min(max(seconds, 1), 3600).rounded(.up)))
    }
}

private struct RateLimit: Decodable {
    struct Parameters: Decodable {
        let seconds: Double?

        enum CodingKeys: String, CodingKey { case seconds = "retry_after" }
    }

    let seconds: Double?
    let parameters: Parameters?

    enum CodingKeys: String, CodingKey {
        case parameters
        case seconds = "retry_after"
    }
}
