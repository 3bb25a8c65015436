import Deploying
import Testing

@testable import DeploySources

@Suite struct FetchResponseTests {
    private static let commit = String(repeating: "c", count: 40)

    private func parse(_ text: String, address: String = "https://example.org/you/blog") throws -> FetchResponse {
        let remote = GitRemote(try #require(GitAddress(address)), token: "you:hunter2")
        return FetchResponse(Array(text.utf8), from: remote, branch: "live")
    }

    private func failure(_ line: String) throws -> SourceFailure {
        let result = try parse(line).result
        return try #require(throws: SourceFailure.self) { try result.get() }
    }

    @Test func aListingKeepsOnlyValidBranchesAndKeysOfItsOwnHost() throws {
        let response = try parse(
            """
            host-key [example.org]:2222 ssh-ed25519 AAAA
            host-key example.com ssh-ed25519 BBBB
            branch \(Self.commit) topic/ü
            branch 1234 short
            branch \(Self.commit) bell\u{7}
            ok
            """)
        #expect(response.heads == [SourceHead(branch: "topic/ü", id: Self.commit)])
        #expect(response.hostKeys == ["[example.org]:2222": "ssh-ed25519 AAAA"])
        #expect(response.result == .success(0))
    }

    @Test(arguments: ["", "commit \(commit) A change\n", "archive -1\n", "archive 99999999999999\n"])
    func aResponseWithoutAValidResultIsRetried(text: String) throws { #expect(try failure(text).kind == .transient) }

    @Test(arguments: [
        ("access https://example.org/you/blog 403", SourceFailure.Kind.refused, "token has expired"),
        ("access git@example.org:you/theme no", .refused, "`bramble source key git@example.org:you/theme`"),
        ("access https://example.com/theme no", .refused, "another host must be public"),
        ("branch https://example.org/you/blog ", .refused, "has no branch live"),
        ("network https://example.org/you/blog refused", .transient, "can't be reached"),
        ("certificate https://example.org/you/blog expired", .transient, "this node's clock"),
        ("host-key git@example.org:you/blog SHA256:abc", .refused, "bramble source trust git@example.org:you/blog"),
        ("content https://example.org/you/blog No folder.", .build, "No folder."),
    ])
    func eachErrorHasItsOwnAdvice(line: String, kind: SourceFailure.Kind, advice: String) throws {
        let failure = try failure("error \(line)\n")
        #expect(failure.kind == kind)
        #expect(failure.message.contains(advice))
    }

    @Test func aServerCanShowNeitherTheTokenNorControlCharacters() throws {
        let message = try failure("error access - hunter2 is wrong\u{1B}[2J\n").message
        #expect(message.hasSuffix("(secret) is wrong [2J."))
    }

    @Test(arguments: [
        ("", SourceFailure.Kind.transient, "couldn't start"), ("Running.\n", .build, "was killed"),
        ("bramble: no\nunfinishedbramble: The build failed.\n", .build, "The build failed."),
    ])
    func theLastLineOfABuildSaysWhyItFailed(output: String, kind: SourceFailure.Kind, reason: String) {
        let failure = GitClient.buildFailure(endingIn: Array(output.utf8))
        #expect(failure.kind == kind)
        #expect(failure.message.contains(reason))
    }

    /// The seed and the public key are those of test 1 in RFC 8032 §7.1.
    @Test func aStoredDeployKeyKeepsItsPublicKey() throws {
        let stored = "nWGxne/9WmC6hEr0kuwsxERJxWl7MmkZcDusAxyuf2A="
        let key = try #require(DeployKey(storedText: stored))
        #expect(
            key.publicLine == "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAINdamAGCsQq31Uv+08lkBzoO4XLz2qYjJa8CGmj3B1Ea bramble"
        )
        #expect(key.storedText == stored)
        #expect(DeployKey(storedText: "AAAA") == nil)
    }
}
