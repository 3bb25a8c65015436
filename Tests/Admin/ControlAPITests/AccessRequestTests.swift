import ClusterState
import Testing

@testable import ControlAPI

struct AccessRequestTests {
    private static let hash = "$2b$10$" + String(repeating: "a", count: 53)
    private static let digest = String(repeating: "0a", count: 32)

    @Test(
        "a request is read back from its line",
        arguments: [
            AccessRequest.setPassword(role: .read, hash: hash), .setPassword(role: .admin, hash: nil),
            .setFirstPassword(hash: hash), .signOut(session: .max, role: .admin, expiry: 3), .setupReport,
        ])
    func roundTrips(request: AccessRequest) throws { #expect(try request.validated() == request) }

    @Test("an older daemon doesn't know the command for a token with a scope")
    func scopedCommand() throws {
        #expect(try AddToken(name: "ci", digest: Self.digest).line.contains("\"new_token\""))
        #expect(
            try !AddToken(name: "ci", digest: Self.digest, scope: .read).line.contains("\"new_token"))
        let scoped = AddToken(name: "ci", digest: Self.digest, scope: .app("book"))
        #expect(try scoped.validated().scope == .app("book"))
    }

    @Test("a hash that is none, or too slow, is refused", arguments: ["", "password", "$2b$31$" + hash.dropFirst(7)])
    func invalidHash(hash: String) throws {
        #expect(throws: Refusal.self) { try AccessRequest.setPassword(role: .read, hash: hash).validated() }
    }

    @Test("a site's token can't name the place where an app's program is kept")
    func pseudoHost() {
        #expect(throws: Refusal.self) { try TokenValidator.validateScope("site:book.bramble-app") }
    }

    @Test(
        "a password has 8 characters to 72 bytes that can be typed",
        arguments: [
            ("1234567", false), ("12345678", true), ("äöüäöüä", false), (String(repeating: "ä", count: 36), true),
            (String(repeating: "x", count: 73), false), ("pass\0word", false), ("two words here", true),
        ])
    func passwords(password: String, isValid: Bool) {
        #expect((PasswordRule.problem(with: password) == nil) == isValid)
    }
}
