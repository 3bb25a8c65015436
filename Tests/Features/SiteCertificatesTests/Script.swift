import ClusterState
import Synchronization

@testable import SiteCertificates

/// Answers as an ACME server does, one after the other for each address; the last one again and again.
final class Script: Sendable {
    private let answers: Mutex<[String: [ACMEResponse]]>
    let requests = Mutex<[String]>([])

    init(_ answers: [String: [ACMEResponse]]) {
        var all = answers
        all["/dir"] = [
            .json(#"{"newNonce":"https://ca/nonce","newAccount":"https://ca/account","newOrder":"https://ca/order"}"#)
        ]
        all["/nonce"] = [.json("", status: 204)]
        self.answers = Mutex(all)
    }

    func send(_ request: ACMERequest) throws(ACMEError) -> ACMEResponse {
        let path = String(request.url.dropFirst("https://ca".count))
        requests.withLock { $0.append(path) }
        let answer = answers.withLock { answers in
            let left = answers[path] ?? []
            if left.count > 1 { answers[path]?.removeFirst() }
            return left.first
        }
        return answer ?? .json("", status: 404)
    }

    func client(address: String = "https://ca/me", solver: any ACMEChallengeSolver = HTTPChallengeSolver()) async throws
        -> ACMEClient
    {
        let account = Issuance.Account(directoryURL: "https://ca/dir", key: ACMEClient.generateKey(), url: address)
        return try await ACMEClient(
            account, solver: solver, transport: { (request) throws(ACMEError) in try self.send(request) },
            sleep: { _ in })
    }
}

extension ACMEResponse {
    static func json(
        _ text: String, status: Int = 200, location: String? = nil, pause: Int64? = nil
    ) -> ACMEResponse {
        ACMEResponse(status: status, nonce: "n0nce", location: location, retryAfter: pause, body: Array(text.utf8))
    }

    static func problem(_ type: String, _ detail: String, status: Int = 400, pause: Int64? = nil)
        -> ACMEResponse
    {
        .json(#"{"type":"urn:ietf:params:acme:error:\#(type)","detail":"\#(detail)"}"#, status: status, pause: pause)
    }

    static func order(_ status: String, _ more: String = "") -> ACMEResponse {
        .json(
            #"{"status":"\#(status)","authorizations":["https://ca/auth"],"finalize":"https://ca/finalize"\#(more)}"#,
            status: 201, location: "https://ca/order/1")
    }

    static func authorization(_ status: String, token: String = "t0ken", _ more: String = "")
        -> ACMEResponse
    {
        .json(
            #"{"status":"\#(status)","identifier":{"type":"dns","value":"a.example"},"challenges":[{"type":"dns-01","url":"https://ca/dns","status":"pending"},{"type":"http-01","url":"https://ca/page","status":"\#(status)","token":"\#(token)"\#(more)}]}"#
        )
    }
}
