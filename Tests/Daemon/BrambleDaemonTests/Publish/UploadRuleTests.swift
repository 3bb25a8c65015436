import Archives
import HTTPCore
import Releases
import Testing
import WebServer
import Wire

@testable import BrambleDaemon
@testable import ControlAPI

@Suite("Rules for uploads")
struct UploadRuleTests {
    private static let one = IPAddress.v4(0x0A00_0001)

    @Test("after ten wrong tokens a network has to wait for the rest of a minute, and others need not")
    func guesses() {
        var limit = AuthFailureLimiter()
        let start = Instant.zero
        for _ in 0..<AuthFailureLimiter.maxFailures {
            #expect(limit.retryAfter(for: Self.one, at: start) == nil)
            limit.recordFailure(Self.one, at: start)
        }
        let isNews = [limit.recordFailure(Self.one, at: start), limit.recordFailure(.v4(0x0A00_0003), at: start)]
        #expect(isNews == [false, true], "each has one line in the log")
        #expect(limit.retryAfter(for: Self.one, at: start.advanced(by: .seconds(20))) == 41)
        #expect(limit.retryAfter(for: .v4(0x0A00_0002), at: start) == nil)
        #expect(limit.retryAfter(for: Self.one, at: start.advanced(by: AuthFailureLimiter.window)) == nil)
    }

    @Test("whoever has many addresses of one IPv6 network gains nothing by them")
    func manyAddresses() {
        var limit = AuthFailureLimiter()
        for number in 0..<AuthFailureLimiter.maxFailures {
            limit.recordFailure(.v6(0xFD << 56, UInt64(number)), at: .zero)
        }
        #expect(limit.retryAfter(for: .v6(0xFD << 56, 99), at: .zero) != nil)
        // More networks than are remembered: the first are forgotten.
        let later = Instant.zero.advanced(by: .seconds(1))
        for number in 0..<300 { limit.recordFailure(.v4(UInt32(number)), at: later) }
        #expect(limit.retryAfter(for: .v6(0xFD << 56, 99), at: later) == nil)
    }

    @Test("a token is 160 random bits, and its hash says nothing of it")
    func secrets() {
        let (one, other) = (TokenSecret(), TokenSecret())
        #expect(one.text != other.text && one.text.utf8.count == 48 && one.text.hasPrefix("bramble_"))
        #expect(one.digest.utf8.count == 64 && !one.digest.contains(one.text.dropFirst(8).prefix(8)))
        let digest = TokenSecret.digest(of: one.text)
        #expect(TokenSecret.constantTimeEquals(digest, digest))
        #expect(!TokenSecret.constantTimeEquals(digest, TokenSecret.digest(of: other.text)))
        #expect(!TokenSecret.constantTimeEquals(digest, Array(digest.dropLast())))
    }

    @Test("what the command calls --force is ?force here, whichever guard refuses")
    func force() {
        for guarded in [IncompleteSiteReason.indexPageRemoved, .indexPageMissing, .fewerFiles(now: 1, before: 50)] {
            let text = UploadErrorResponses.message("\(guarded)")
            #expect(
                text.hasPrefix("The new site") && text.contains("add ?force to the URL") && !text.contains("--force"))
        }
    }

    @Test("a refusal has the status that fits, and the words of the command")
    func outcomes() {
        let cases: [(UploadResponse, UploadResponse.Outcome, String)] = [
            (UploadErrorResponses.response(ArchiveError.notAnArchive), .unprocessable, "zip"),
            (UploadErrorResponses.response(ArchiveError.truncated), .unprocessable, "ends too early"),
            (
                UploadErrorResponses.response(ArchiveError.importFailed(.store(.noSpace(path: "/x")))),
                .insufficientStorage, "larger card"
            ),
            (UploadErrorResponses.response(ImportError.store(.readOnly(path: "/x"))), .failed, "card"),
            (UploadErrorResponses.response(FileListImporter.Failure.badLine(7)), .unprocessable, "Line 7"),
        ]
        for (answer, outcome, word) in cases {
            let text = String(decoding: answer.body, as: UTF8.self)
            #expect(answer.outcome == outcome, "\(text)")
            #expect(text.contains(word) && text.contains("Nothing was published") && text.hasSuffix("\n"))
        }
    }

    @Test("who asks for JSON gets a refusal as the command has it")
    func json() throws {
        var offer = UploadRequest(path: UploadRequest.basePath, client: ClientInfo(address: Self.one))
        let refusal = UploadResponse(.insufficientStorage, "No \"room\".", retryAfter: 5)
        #expect(UploadErrorResponses.response(refusal, to: offer) == refusal)
        offer.wantsJSON = true
        let answer = UploadErrorResponses.response(refusal, to: offer)
        #expect(answer.isJSON && answer.outcome == .insufficientStorage && answer.retryAfter == 5)
        let report = try JSONCoding.decode(PublishReport.self, from: answer.body)
        #expect(report.outcome.rejectionReason == "No \"room\".")
        let reply = try JSONCoding.decode(ControlReply.self, from: answer.body)
        #expect(!reply.ok && reply.error == report.outcome.rejectionReason)
    }

    @Test("where others may read along, the refusal says what to do, and not whether the token was good")
    func unprotected() {
        func text(_ visitor: ClientInfo, _ token: String?) -> String {
            var offer = UploadRequest(path: UploadRequest.basePath, client: visitor)
            offer.token = token
            let answer = UploadErrorResponses.insecureConnection(offer)
            #expect(answer.outcome == .forbidden)
            return String(decoding: answer.body, as: UTF8.self)
        }
        var outsider = ClientInfo(address: .v4(0xCB00_7109))
        #expect(!outsider.isConfidential)
        #expect(
            text(outsider, nil)
                == "From here, you can only publish over HTTPS. Use an address that begins with https://.\n")
        #expect(text(outsider, "a").contains("revoke it") && text(outsider, "a") == text(outsider, "b"))
        outsider.isSecure = true
        #expect(outsider.isConfidential)
        outsider.cameThroughProxy = true
        #expect(!outsider.isConfidential)
        #expect(text(outsider, "a").contains("trusted_proxies") && !text(outsider, "a").contains("revoke"))
    }

    @Test("names of tokens are text that can be read and typed again")
    func names() throws {
        for name in ["laptop", "Mäx' PC", "a b", String(repeating: "a", count: 64)] {
            #expect(try TokenValidator.validateName(name) == name)
        }
        for name in [nil, "", "a\nb", "\u{1B}[2J", "a\u{202E}b", String(repeating: "a", count: 65)] {
            #expect(throws: Refusal.self) { try TokenValidator.validateName(name) }
        }
    }
}
