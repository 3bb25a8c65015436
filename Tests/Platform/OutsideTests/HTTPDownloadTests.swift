import Synchronization
import Testing
import Wire

@testable import Outside

@Suite("Downloads of large files")
struct HTTPDownloadTests {
    private struct Outcome {
        var text = ""
        var error: String?
        var requests: [String] = []
    }

    private static let stalled = "200 OK\r\nETag: \"a\"\r\nContent-Length: 10\r\n\r\n01234"

    /// Downloads from a server that sends these responses, and then repeats the last one. A short body stalls.
    private func download(_ responses: [String], idleTimeout: Duration = .seconds(300)) async throws -> Outcome {
        let requests = Mutex<[String]>([])
        var outcome = Outcome()
        try await LoopbackServer.run(tcp: { request in
            requests.withLock { requests in
                requests.append(String(decoding: request, as: UTF8.self).lowercased())
                return [Array("HTTP/1.1 \(responses[min(requests.count, responses.count) - 1])".utf8)]
            }
        }) { address in
            let client = OutsideHTTPClient(idleTimeout: idleTimeout)
            var download = HTTPDownload(
                "http://\(address)/latest/file", client: client, timeout: .seconds(600), retryDelay: .zero)
            do throws(OutsideHTTPError) {
                while let chunk = try await download.next() {
                    outcome.text = outcome.text.prefix(chunk.offset) + String(decoding: chunk.bytes, as: UTF8.self)
                }
            } catch {
                outcome.error = error.description
            }
        }
        outcome.requests = requests.withLock { $0 }
        return outcome
    }

    private static func redirect(to location: String) -> String {
        "302 Found\r\nLocation: \(location)\r\nContent-Length: 0\r\n\r\n"
    }

    @Test("redirects are followed, also relative ones")
    func redirects() async throws {
        let outcome = try await download([
            Self.redirect(to: "../v2/file"), Self.redirect(to: "/blob?sig=a%2Fb"),
            "200 OK\r\nContent-Length: 2\r\n\r\nhi",
        ])
        #expect(outcome.text == "hi" && outcome.error == nil)
        #expect(
            outcome.requests.map { $0.split(separator: " ")[1] } == ["/latest/file", "/v2/file", "/blob?sig=a%2fb"])
    }

    @Test("a redirect loop and an error status end the download without a retry")
    func refusals() async throws {
        let loop = try await download([Self.redirect(to: "file")])
        #expect(loop.error == "the server redirects more than 10 times" && loop.requests.count == 11)
        let missing = try await download(["404 Not Found\r\nContent-Length: 4\r\n\r\ngone"])
        #expect(missing.error == "the server answers with the status 404" && missing.requests.count == 1)
        #expect(missing.text.isEmpty)
    }

    @Test("a stalled download resumes where it was, if the file is still the same")
    func resumes() async throws {
        let rest = "206 Partial Content\r\nETag: \"a\"\r\nContent-Range: bytes 5-9/10\r\nContent-Length: 5\r\n\r\n56789"
        let outcome = try await download([Self.stalled, rest], idleTimeout: .seconds(3))
        #expect(outcome.text == "0123456789" && outcome.error == nil)
        let request = try #require(outcome.requests.last)
        #expect(request.contains("range: bytes=5-\r\n") && request.contains("if-range: \"a\"\r\n"))
    }

    @Test(
        "it starts again if the server sends another version or another part",
        arguments: [
            [], ["206 Partial Content\r\nETag: \"b\"\r\nContent-Range: bytes 5-9/10\r\nContent-Length: 5\r\n\r\nfghij"],
            ["206 Partial Content\r\nETag: \"a\"\r\nContent-Range: bytes 4-8/10\r\nContent-Length: 5\r\n\r\n45678"],
        ])
    func restarts(between: [String]) async throws {
        let responses = [Self.stalled] + between + ["200 OK\r\nETag: \"b\"\r\nContent-Length: 3\r\n\r\nabc"]
        let outcome = try await download(responses, idleTimeout: .seconds(3))
        #expect(outcome.text == "abc" && outcome.error == nil)
    }

    @Test("it gives up after four retries that get no further")
    func givesUp() async throws {
        let outcome = try await download(
            [Self.stalled, "503 Unavailable\r\nContent-Length: 0\r\n\r\n"], idleTimeout: .seconds(3))
        #expect(outcome.error == "the server answers with the status 503" && outcome.requests.count == 5)
    }

    @Test("a server can't send a download from https to http, or to another scheme")
    func schemes() {
        let references = ["//b.example/f", "http://b.example/f", "file:///f", "f g", ""]
        let resolved = references.map { URLEncoding.resolve($0, against: "https://a.example/d/") }
        #expect(resolved == ["https://b.example/f", nil, nil, nil, nil])
        #expect(URLEncoding.resolve("https://b.example/f", against: "http://a.example/") == "https://b.example/f")
    }
}
