import Foundation
import Glibc
import Synchronization
import Testing
import Wire

@testable import HTTPCore
@testable import WebServer

/// What a node does with an upload, for tests: it reads all of it, and answers with the size and the sum of the bytes.
private final class Taker: Sendable {
    let offers = Mutex<[UploadRequest]>([])
    let ends = Mutex<[Bool]>([])
    /// Nothing is read before.
    let gate = Mutex(true)

    func take(_ offer: UploadRequest) -> UploadDecision {
        offers.withLock { $0.append(offer) }
        guard offer.token == "good" else { return .reject(UploadResponse(.unauthorized, "No.")) }
        return .accept { body in
            // Not on the clients' threads: all of those may be waiting for an answer from here.
            Thread.detachNewThread { self.read(body) }
        }
    }

    private func read(_ body: UploadBody) {
        while !gate.withLock({ $0 }), body.isAwaitingResponse { usleep(1000) }
        var piece = [UInt8](repeating: 0, count: 5000)
        var (size, sum) = (0, 0)
        while case let count = Glibc.read(body.descriptor, &piece, piece.count), count > 0 {
            size += count
            sum = piece[..<count].reduce(sum) { ($0 &+ Int($1)) & 0xFFFF }
        }
        ends.withLock { $0.append(body.isComplete) }
        body.reply(UploadResponse(.ok, "\(size) \(sum)"))
    }

    var endpoints: NodeEndpoints {
        var endpoints = NodeEndpoints.test()
        endpoints.decideUpload = { self.take($0) }
        return endpoints
    }

    /// Whether the node has come to this end, which takes a moment.
    func hasEnded(_ isComplete: Bool) async throws -> Bool {
        for _ in 0..<2000 {
            if let end = ends.withLock({ $0.first }) { return end == isComplete }
            try await Task.sleep(for: .milliseconds(5))
        }
        return false
    }
}

@Suite("Uploads")
struct UploadTests {
    private static func head(_ fields: String..., path: String = "/.bramble/api/site", token: String = "good") -> String
    {
        "PUT \(path) HTTP/1.1\r\nHost: a\r\nAuthorization: Bearer \(token)\r\n"
            + fields.map { $0 + "\r\n" }.joined() + "\r\n"
    }

    private static func answer(_ bytes: [UInt8]) -> String {
        "\(bytes.count) \(bytes.reduce(0) { ($0 &+ Int($1)) & 0xFFFF })\n"
    }

    @Test("more than is allowed is refused, whether its size is known before or not")
    func tooLarge() async throws {
        let taker = Taker()
        try await TestServer.with(configure: { $0.maximumUploadSize = 5000 }, endpoints: taker.endpoints) {
            server async throws in
            let requests = [
                Self.head("Content-Length: 5001"),
                Self.head("Transfer-Encoding: chunked") + "1389\r\n" + String(repeating: "a", count: 5001) + "\r\n",
            ]
            for request in requests {
                let reply = try await server.client { client throws in
                    client.send(request)
                    return try client.reply()
                }
                #expect(reply.status == 413 && reply.text.contains("max_upload"))
            }
            #expect(try await taker.hasEnded(false))
            #expect(taker.ends.withLock { $0.count } == 1)
            let allowed = try await server.client { client throws in
                client.send(Self.head("Content-Length: 5000") + String(repeating: "a", count: 5000))
                return try client.reply()
            }
            #expect(allowed.status == 200)
        }
    }

    @Test("all bytes of a large body reach the node, with a length and in chunks")
    func bodies() async throws {
        let taker = Taker()
        let content = pattern(3_000_000)
        var chunks: [UInt8] = []
        for start in stride(from: 0, to: content.count, by: 70_001) {
            let piece = content[start..<min(content.count, start + 70_001)]
            chunks += Array("\(String(piece.count, radix: 16))\r\n".utf8) + piece + Array("\r\n".utf8)
        }
        let requests = [
            Array(Self.head("Content-Length: \(content.count)").utf8) + content,
            Array(Self.head("Transfer-Encoding: chunked").utf8) + chunks + Array("0\r\n\r\n".utf8),
        ]
        try await TestServer.with(endpoints: taker.endpoints) { server async throws in
            for request in requests {
                let reply = try await server.client { client throws in
                    client.send(request)
                    return try client.reply()
                }
                #expect(reply.status == 200 && reply.text == Self.answer(content))
                #expect(reply["Connection"] == "close" && reply["X-Served-By"] != nil)
            }
        }
        #expect(taker.ends.withLock { $0 } == [true, true])
    }

    @Test("a request cut at any byte is taken all the same, and what follows it is no request")
    func cuts() async throws {
        let taker = Taker()
        let request = Array(
            (Self.head("Transfer-Encoding: chunked") + "3\r\nabc\r\n0\r\n\r\nGET / HTTP/1.1\r\n\r\n").utf8)
        try await TestServer.with(endpoints: taker.endpoints) { server async throws in
            for cut in stride(from: 1, to: request.count, by: 3) {
                let text = try await server.client { client throws in
                    client.send(Array(request[..<cut]))
                    usleep(500)
                    client.send(Array(request[cut...]))
                    return String(decoding: client.rest() ?? [], as: UTF8.self)
                }
                #expect(
                    text.hasPrefix("HTTP/1.1 200") && text.hasSuffix(Self.answer(Array("abc".utf8))), "cut at \(cut)")
                #expect(!text.contains("home"))
            }
        }
    }

    @Test("a client that waits for 100 is told to go on only if its upload is wanted")
    func expectation() async throws {
        let taker = Taker()
        try await TestServer.with(endpoints: taker.endpoints) { server async throws in
            let (first, second) = try await server.client { client throws in
                client.send(Self.head("Content-Length: 3", "Expect: 100-continue"))
                let first = try client.reply(hasBody: false)
                client.send("abc")
                return (first, try client.reply())
            }
            #expect(first.status == 100 && second.status == 200 && second.text == Self.answer(Array("abc".utf8)))
            let refused = try await server.client { client throws in
                client.send(Self.head("Content-Length: 3", "Expect: 100-continue", token: "bad"))
                return try client.reply()
            }
            #expect(refused.status == 401 && refused["WWW-Authenticate"]?.hasPrefix("Bearer") == true)
            #expect(refused["Connection"] == "close")
        }
    }

    @Test(
        "a body that breaks off is known to be incomplete",
        arguments: ["Content-Length: 1000", "Transfer-Encoding: chunked"])
    func breakingOff(field: String) async throws {
        let taker = Taker()
        try await TestServer.with(endpoints: taker.endpoints) { server async throws in
            try await server.client { client throws in
                client.send(Self.head(field) + "5\r\nabcde\r\n")
                client.endSending()
                #expect(client.rest() == [])
            }
            #expect(try await taker.hasEnded(false))
        }
    }

    @Test("chunks that make no sense are refused, and the upload with them")
    func badChunks() async throws {
        let taker = Taker()
        try await TestServer.with(endpoints: taker.endpoints) { server async throws in
            let reply = try await server.client { client throws in
                client.send(Self.head("Transfer-Encoding: chunked") + "5\r\nabcdeX")
                return try client.reply()
            }
            #expect(reply.status == 400)
            #expect(try await taker.hasEnded(false))
        }
    }

    @Test("a client is held back while nobody reads what it sends")
    func backPressure() async throws {
        let taker = Taker()
        taker.gate.withLock { $0 = false }
        let content = pattern(40_000_000)
        try await TestServer.with(endpoints: taker.endpoints) { server async throws in
            let client = try Client(port: server.port)
            let isSent = Mutex(false)
            async let sent: Void = Client.blocking {
                client.send(Array(Self.head("Content-Length: \(content.count)").utf8) + content)
                isSent.withLock { $0 = true }
            }
            try await Task.sleep(for: .milliseconds(500))
            #expect(!isSent.withLock { $0 })
            taker.gate.withLock { $0 = true }
            try await sent
            let reply = try await Client.blocking { try client.reply() }
            #expect(reply.text == Self.answer(content))
        }
    }

    @Test("a client that sends nothing any more is not waited for")
    func silence() async throws {
        let taker = Taker()
        try await TestServer.with(configure: { $0.uploadTimeout = .milliseconds(200) }, endpoints: taker.endpoints) {
            server async throws in
            let reply = try await server.client { client throws in
                client.send(Self.head("Content-Length: 1000") + "abc")
                return try client.reply()
            }
            #expect(reply.status == 408)
            #expect(try await taker.hasEnded(false))
        }
    }

    @Test("the node is told what the head says")
    func offers() async throws {
        let taker = Taker()
        let fields = "Content-Length: 0\r\naUTHORIZATION:\t bearer  good \r\nAccept: text/html, application/json;q=1"
        let ip = IPAddress.v4(0x7F00_0001)
        let own = ClientInfo(address: ip, connectedTo: ip, isThisNode: true)
        try await TestServer.with(endpoints: taker.endpoints) { server async throws in
            let requests = [
                "POST /%2Ebramble//api/site?a&force HTTP/1.1\r\nHost: a\r\n\(fields)\r\n\r\n",
                "PUT /.bramble/api/site/x HTTP/1.1\r\nHost: a\r\nAuthorization: Bearer a\r\nAuthorization: Bearer b\r\n"
                    + "Transfer-Encoding: chunked\r\n\r\n",
                "PUT /.bramble/api/site HTTP/1.0\r\nAuthorization: Basic good\r\nContent-Type: Multipart/form-data; "
                    + "boundary=x\r\n\r\n",
            ]
            for request in requests {
                _ = try await server.client { client throws in
                    client.send(request)
                    return try client.reply()
                }
            }
        }
        var expected = [
            UploadRequest(path: "/.bramble/api/site", client: own),
            UploadRequest(path: "/.bramble/api/site/x", client: own),
            UploadRequest(path: "/.bramble/api/site", client: own),
        ]
        (expected[0].token, expected[0].isForced, expected[0].wantsJSON) = ("good", true, true)
        (expected[0].contentLength, expected[2].contentLength, expected[2].isMultipart) = (0, 0, true)
        #expect(taker.offers.withLock { $0 } == expected)
    }

    @Test("other methods, and other paths, take nothing")
    func others() async throws {
        let taker = Taker()
        try await TestServer.with(endpoints: taker.endpoints) { server async throws in
            #expect(try await server.get("/.bramble/api/site")["Allow"] == "PUT, POST")
            #expect(try await server.get("/.bramble/api/site", method: "DELETE").status == 405)
            #expect(try await server.get("/.bramble/api/sites", method: "PUT")["Allow"] == "GET, HEAD")
            #expect(try await server.get("/index.html", method: "PUT").status == 405)
        }
        #expect(taker.offers.withLock { $0.isEmpty })
    }
}
