import Synchronization
import Testing
import Wire

@testable import Outside

@Suite("The HTTP client for outside services")
struct OutsideHTTPClientTests {
    private func failure(of request: OutsideHTTPRequest) async -> String? {
        do {
            _ = try await OutsideHTTPClient().send(request)
            return nil
        } catch {
            return error.description
        }
    }

    @Test("a redirect is returned, and not followed")
    func redirect() async throws {
        let count = Atomic(0)
        try await LoopbackServer.run(tcp: { _ in
            count.add(1, ordering: .relaxed)
            return [Array("HTTP/1.1 307 Moved\r\nLocation: /other\r\nContent-Length: 2\r\n\r\nhi".utf8)]
        }) { address in
            let response = try await OutsideHTTPClient().send(.init(url: "http://\(address)/", timeout: .seconds(300)))
            #expect(response.status == 307 && response.headers["location"] == "/other" && response.text == "hi")
        }
        #expect(count.load(ordering: .relaxed) == 1)
    }

    @Test("a body over the limit is an error")
    func sizeLimit() async throws {
        try await LoopbackServer.run(tcp: { _ in [Array("HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\n12345".utf8)] }) {
            let request = OutsideHTTPRequest(url: "http://\($0)/", timeout: .seconds(300), maxResponseSize: 4)
            #expect(await failure(of: request) == "the answer is too large")
        }
    }

    @Test("the time limit also covers a body that never ends")
    func timeLimit() async throws {
        try await LoopbackServer.run(tcp: { _ in [Array("HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\n1".utf8)] }) {
            let request = OutsideHTTPRequest(url: "http://\($0)/", timeout: .milliseconds(300))
            #expect(await failure(of: request) == "there was no answer in time")
        }
    }

    @Test("an error shows neither the URL nor a header")
    func secrets() async throws {
        try await LoopbackServer.run(tcp: { [$0] }) { address in
            for request in [
                OutsideHTTPRequest(url: "http://\(address)/?token=hunter2"),
                OutsideHTTPRequest(url: "hunter2://\(address)/"),
                OutsideHTTPRequest(url: "http://\(address)/", headers: ["Authorization": "hunter2\n"]),
            ] {
                #expect(await failure(of: request)?.contains("hunter2") == false)
            }
        }
    }

    @Test("text from a server loses control characters, echoed secrets and excess length")
    func remoteText() {
        #expect(RemoteText.sanitized("a\u{1B}[2J\nb/+ b%2F%2B é", hiding: ["b/+"]) == "a [2J (secret) (secret) ??")
        #expect(RemoteText.sanitized(String(repeating: "x", count: 1000)).count == 303)
    }
}
