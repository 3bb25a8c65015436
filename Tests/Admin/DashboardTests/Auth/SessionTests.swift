import ClusterState
import ControlAPI
import Testing
import Wire

@testable import Dashboard

@Suite("Sessions and tokens")
struct SessionTests {
    private let bench = AccessBench()

    @Test("the password decides the role, and a node that never saw the sign-in accepts the session")
    func roles() async throws {
        let (admin, reader) = (try await bench.signIn(), try await bench.signIn("read password"))
        let other = AccessBench(bench.backend)
        #expect(await [other.scope(of: admin), other.scope(of: reader)] == [.admin, .read])
        #expect(await AccessBench().scope(of: admin) == nil, "another cluster with the same password")
        #expect(await bench.errorCode { try await bench.signIn("wrong password") } == "wrong_password")
        #expect(bench.backend.with { $0.events }.allSatisfy { !$0.contains(admin) && !$0.contains("wrong password") })
    }

    @Test("a session with any digit changed is refused")
    func tampering() async throws {
        let token = Array(try await bench.signIn("read password").utf8)
        for index in token.indices {
            var changed = token
            changed[index] = UInt8(ascii: token[index] == UInt8(ascii: "1") ? "2" : "1")
            #expect(await bench.scope(of: String(decoding: changed, as: UTF8.self)) == nil, "\(index)")
        }
    }

    @Test("a session expires by the date, if both nodes know it")
    func expiryByDate() async throws {
        bench.backend.with { $0.time = 1_800_000_000 }
        let token = try await bench.signIn()
        for (offset, scope) in [(SessionToken.lifetimeHours * 3600 - 1, .admin), (1, nil)] as [(UInt64, TokenScope?)] {
            bench.backend.with { $0.time? += offset }
            #expect(await bench.scope(of: token) == scope)
        }
    }

    @Test("without a date, a session expires by the hours that the cluster runs", arguments: [true, false])
    func expiryByRunTime(hasDateAtSignIn: Bool) async throws {
        bench.backend.with { $0.time = hasDateAtSignIn ? 1_800_000_000 : nil }
        let token = try await bench.signIn()
        bench.backend.with { $0.time = hasDateAtSignIn ? nil : 1_800_000_000 }
        var hours: UInt64 = 0
        while bench.backend.state.records.lastSessionExpiry > hours {
            #expect(await bench.scope(of: token) == .admin)
            bench.backend.with { [hours] in $0.replica.advanceSessionClock(from: hours) }
            hours += 1
        }
        #expect(hours == SessionToken.lifetimeHours)
        #expect(await bench.scope(of: token) == nil)
    }

    @Test("requests change no record")
    func noWrites() async throws {
        let token = try await bench.signIn()
        let before = bench.backend.state.records
        #expect(await bench.scope(of: token) == .admin)
        #expect(bench.backend.state.records == before)
    }

    @Test("signing out ends that session and its streams, and no other")
    func signOut() async throws {
        let (first, second) = (try await bench.signIn(), try await bench.signIn())
        let principal = try await bench.access.authenticate(first, from: AccessBench.client)
        #expect(bench.access.isValid(principal))
        _ = try await bench.service.signOut(principal)
        #expect(await [bench.scope(of: first), bench.scope(of: second)] == [nil, .admin])
        #expect(!bench.access.isValid(principal))
    }

    @Test("a session stays ended when there are too many sign-outs to keep")
    func manySignOuts() async throws {
        let token = try await bench.signIn("read password")
        _ = try await bench.service.signOut(bench.access.authenticate(token, from: AccessBench.client))
        bench.backend.with { for id in 1...150 { _ = $0.replica.signOut(UInt64(id), role: .read, expiryHour: 999) } }
        #expect(await bench.scope(of: token) == nil)
        #expect(await bench.scope(of: try bench.signIn("read password")) == .read)
    }

    @Test("a change needs the old password, and ends the sessions of that password only")
    func change() async throws {
        let (admin, reader) = (try await bench.signIn(), try await bench.signIn("read password"))
        func change(from old: String, to new: String) async throws -> String {
            try await bench.service.changeAdminPassword(from: old, to: new, client: AccessBench.client).token
        }
        #expect(await bench.errorCode { try await change(from: "read password", to: "a new one") } == "wrong_password")
        #expect(await bench.errorCode { try await change(from: "admin password", to: "short") } == "invalid_password")
        #expect(await bench.scope(of: admin) == .admin)
        let new = try await change(from: "admin password", to: "admin password")
        #expect(await [bench.scope(of: admin), bench.scope(of: new), bench.scope(of: reader)] == [nil, .admin, .read])
        _ = try await bench.service.setReadOnlyPassword(nil)
        #expect(await [bench.scope(of: new), bench.scope(of: reader)] == [.admin, nil])
    }

    @Test("the read-only password never gives the admin's rights")
    func samePassword() async throws {
        let service = bench.service
        #expect(await bench.errorCode { try await service.setReadOnlyPassword("admin password") } == "invalid_password")
        let refusal = await bench.errorCode {
            try await service.changeAdminPassword(
                from: "admin password", to: "read password", client: AccessBench.client)
        }
        #expect(refusal == "invalid_password")
        let same = AccessBench(FakeAccessBackend([.admin: "one password", .read: "one password"]))
        #expect(await same.scope(of: try same.signIn("one password")) == .read)
    }

    @Test("a password that only starts like the right one is wrong")
    func longPassword() async throws {
        let password = String(repeating: "x", count: 72)
        let bench = AccessBench(FakeAccessBackend([.admin: password]))
        #expect(await bench.errorCode { try await bench.signIn(password + "y") } == "wrong_password")
        #expect(await bench.errorCode { try await bench.signIn(password) } == nil)
    }

    @Test("a node that may have missed a change of the password accepts nothing")
    func starting() async throws {
        let token = try await bench.signIn()
        bench.backend.with { $0.isStarting = true }
        await #expect(throws: AuthenticationError.notReady) {
            try await AccessControl(backend: bench.backend).authenticate(token, from: AccessBench.client)
        }
    }

    @Test(
        "a token has the rights of its scope, and one without a scope has none in the dashboard",
        arguments: [
            ("sites", "-----"), ("site", "--x--"), ("site:blog.example.org", "---x-"), ("app:book", "----x"),
            ("app:other", "-----"), ("read", "-x---"), ("admin", "xxxxx"),
        ])
    func scopes(text: String, expected: String) async throws {
        let (secret, scope) = (TokenSecret(), try #require(TokenScope(text)))
        let token = try #require(
            UploadToken(name: "ci", time: 0, digest: TokenSecret.digest(of: secret.text), scope: scope))
        bench.backend.with { _ = $0.replica.add(token) }
        let principal = try await bench.access.authenticate(secret.text, from: AccessBench.client)
        let rights = [
            principal.isAdmin, principal.mayRead, principal.mayPublish(site: nil),
            principal.mayPublish(site: HostName("blog.example.org")), principal.mayPublish(app: "book"),
        ]
        #expect(rights.map { $0 ? "x" : "-" }.joined() == expected)
        bench.backend.with { _ = $0.replica.revokeToken(named: "ci") }
        #expect(await bench.scope(of: secret.text) == nil)
        #expect(!bench.access.isValid(principal))
    }
}
