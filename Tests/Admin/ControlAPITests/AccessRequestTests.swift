import ClusterState
import Testing

@testable import ControlAPI

struct AccessRequestTests {
    private static let hash = "$2b$10$" + String(repeating: "a", count: 53)
    private static let digest = String(repeating: "0a", count: 32)

    @Test(
        "a request is read back from its line",
        arguments: [
            .access(.setPassword(role: .read, hash: hash)), .access(.setPassword(role: .admin, hash: nil)),
            .access(.setFirstPassword(hash: hash)), .access(.signOut(session: .max, role: .admin, expiry: 3)),
            .access(.setupReport), .newToken(name: "ci", digest: digest, scope: .app("book")),
        ] as [ControlRequest])
    func roundTrips(request: ControlRequest) throws { #expect(try ControlRequest(line: request.line) == request) }

    @Test("an older daemon doesn't know the command for a token with a scope")
    func scopedCommand() throws {
        #expect(try ControlRequest.newToken(name: "ci", digest: Self.digest).line.contains("\"new_token\""))
        #expect(
            try !ControlRequest.newToken(name: "ci", digest: Self.digest, scope: .read).line.contains("\"new_token"))
    }

    @Test("a hash that is none, or too slow, is refused", arguments: ["", "password", "$2b$31$" + hash.dropFirst(7)])
    func invalidHash(hash: String) throws {
        let line = try ControlRequest.access(.setPassword(role: .read, hash: hash)).line
        #expect(throws: ControlRequest.ParseError.self) { try ControlRequest(line: line) }
    }

    @Test("a site's token can't name the place where an app's program is kept")
    func pseudoHost() {
        #expect(throws: ControlRequest.ParseError.self) { try TokenValidator.validateScope("site:book.bramble-app") }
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
