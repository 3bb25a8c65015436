import Foundation
import Releases
import SiteRules
import Testing

@testable import WebServer

/// Sites with rules, and what Netlify and Cloudflare Pages answer there: `Sites/NAME` has the rules and the list of the site's files,
/// `expected.jsonl` a request a line, and `refused.jsonl` the lines that a publisher must be told of.
@Suite("Sites' own rules, by example")
struct RuleCaseTests {
    struct Expectation: Codable, Sendable, CustomTestStringConvertible {
        let `case`: String
        let request: String
        let method: String
        let status: Int?
        let location: String?
        let serves: String?
        let headers: [String: String]?
        let absent: [String]?
        let why: String
        var testDescription: String { "\(`case`): \(method) \(request)" }
    }

    struct Refused: Codable, Sendable, CustomTestStringConvertible {
        let `case`: String
        let file: String
        let line: Int
        let why: String
        var testDescription: String { "\(`case`)/\(file):\(line)" }
    }

    private static let folder = URL(fileURLWithPath: #filePath).deletingLastPathComponent()

    private static func lines<Line: Decodable>(_ name: String) -> [Line] {
        let text = (try? String(contentsOf: folder.appendingPathComponent(name), encoding: .utf8)) ?? ""
        return text.split(separator: "\n").compactMap { try? JSONDecoder().decode(Line.self, from: Data($0.utf8)) }
    }

    static let expectations: [Expectation] = lines("expected.jsonl")
    static let refused: [Refused] = lines("refused.jsonl")

    private static func rules(_ site: String, _ name: String) -> [UInt8]? {
        (try? Data(contentsOf: folder.appendingPathComponent("Sites/\(site)/\(name)"))).map { Array($0) }
    }

    /// Each file has its own name as content.
    private static func files(of site: String) throws -> [String: [UInt8]] {
        let list = try String(contentsOf: folder.appendingPathComponent("Sites/\(site)/files.txt"), encoding: .utf8)
        var files = list.split(separator: "\n").reduce(into: [:]) { $0[String($1)] = Array($1.utf8) }
        for name in ["_redirects", "_headers"] { files[name] = rules(site, name) }
        return files
    }

    @Test("The examples are there") func count() {
        #expect(Self.expectations.count == 82)
        #expect(Self.refused.count == 16)
    }

    @Test("A request is answered as expected", arguments: expectations)
    func answer(_ expected: Expectation) async throws {
        try await TestServer.with(files: try Self.files(of: expected.case)) { server in
            var (target, host) = (expected.request, "www.example.org")
            if !target.hasPrefix("/") {
                let address = target.dropFirst("http://".count)
                host = String(address.prefix { $0 != "/" })
                target = String(address.dropFirst(host.count))
            }
            let request = "\(expected.method) \(target) HTTP/1.1\r\nHost: \(host)\r\n\r\n"
            let reply = try await server.client { client in
                client.send(request)
                return try client.reply(hasBody: expected.method != "HEAD")
            }
            if let status = expected.status { #expect(reply.status == status, "\(expected.why)") }
            #expect(reply["Location"] == expected.location, "\(expected.why)")
            if let file = expected.serves { #expect(reply.text == file, "\(expected.why)") }
            for (name, value) in expected.headers ?? [:] { #expect(reply[name] == value, "\(expected.why)") }
            for name in expected.absent ?? [] { #expect(reply[name] == nil, "\(expected.why)") }
        }
    }

    @Test("The publisher is told of each line that has no effect", arguments: refused)
    func refusal(_ expected: Refused) throws {
        let content = try #require(Self.rules(expected.case, expected.file))
        let problems = expected.file == "_headers" ? HeaderRules(content).problems : RedirectRules(content).problems
        // Bramble asks for the password that this line sets.
        let isObeyed = expected.case == "headers-server-owns" && expected.line == 7
        #expect(
            problems.contains { $0.line == expected.line && $0.file == expected.file } != isObeyed, "\(expected.why)")
    }
}
