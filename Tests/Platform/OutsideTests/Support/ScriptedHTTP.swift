import Synchronization

@testable import Outside

/// Records requests, and answers them with prepared responses.
final class ScriptedHTTP: OutsideHTTPTransport {
    private let state: Mutex<(responses: [OutsideHTTPResponse], requests: [OutsideHTTPRequest])>

    init(_ responses: [OutsideHTTPResponse]) { state = Mutex((responses, [])) }

    var requests: [OutsideHTTPRequest] { state.withLock { $0.requests } }
    var urls: [String] { requests.map(\.url) }
    var bodies: [String] { requests.compactMap(\.body).map { String(decoding: $0, as: UTF8.self) } }

    func send(_ request: OutsideHTTPRequest) async throws(OutsideHTTPError) -> OutsideHTTPResponse {
        let response = state.withLock { state in
            state.requests.append(request)
            return state.responses.isEmpty ? nil : state.responses.removeFirst()
        }
        guard let response else { throw OutsideHTTPError("no response is left") }
        return response
    }
}

extension OutsideHTTPResponse {
    static func text(_ text: String, status: Int = 200, headers: [String: String] = [:]) -> Self {
        Self(status: status, headers: headers, body: Array(text.utf8))
    }
}

extension DNSProviderError {
    /// The name of the case.
    var kind: String {
        switch self {
        case .conflict: "conflict"
        case .throttled: "throttled"
        case .badCredentials: "badCredentials"
        case .refused, .cname: "refused"
        case .transient: "transient"
        }
    }
}

/// The error that `body` throws; nil if it succeeds.
func providerError<Value>(_ body: () async throws -> Value) async -> DNSProviderError? {
    do {
        _ = try await body()
        return nil
    } catch {
        return error as? DNSProviderError
    }
}

func bytes(hex: String) -> [UInt8] {
    let digits = hex.compactMap(\.hexDigitValue)
    return stride(from: 0, to: digits.count, by: 2).map { UInt8(digits[$0] << 4 | digits[$0 + 1]) }
}
