import ControlAPI
import Membership
import Testing
import Wire

@testable import BrambleDaemon
@testable import ClusterState
@testable import Settings

@Suite("The logic of bramble config")
struct SettingsCommandsTests {
    private static let full = "floating.address = \"192.0.2.250\"\n" + SettingsFixture.privatePath + SettingsFixture.app

    private func text(of node: SettingsFixture) throws -> String {
        try #require(node.reply(.show(includingDefaults: false, includingNodeSettings: false)).settings).toml
    }

    @Test(
        "show says where each value came from, has no secret, and applying it changes nothing",
        arguments: [true, false])
    func show(all: Bool) throws {
        var node = try SettingsFixture("log.level = \"debug\"\nhttp.port = 81\n" + Self.full)
        try node.set("http.port", "82")
        let reply = try node.reply(.show(includingDefaults: all, includingNodeSettings: true))
        let listing = try #require(reply.settings)
        func origin(_ path: String) -> String? { listing.settings.first { $0.path == path }?.origin }
        #expect(origin("http.port") == "command on n1, change 2")
        #expect(origin("app.book") == "bramble.toml on n1, change 1")
        #expect(origin("log.level") == "this node's bramble.toml")
        #expect(origin("https.port") == (all ? "default" : nil))
        #expect(listing.outOfDateLines.count == 1 && listing.outOfDateLines[0].hasPrefix("bramble.toml:2:"))
        for secret in ["hunter2", SettingsFixture.hash] { #expect(try !reply.line.contains(secret)) }
        #expect(try node.reply(.dryRun(.init(listing.toml, name: "f"))).change?.differences == [])
    }

    @Test("an edit leaves alone what somebody else has changed meanwhile, even in the same app")
    func concurrentEdit() throws {
        var node = try SettingsFixture("http.port = 81\ngit.branch = \"a\"\n" + Self.full)
        let original = try text(of: node)
        try node.set("http.port", "82")
        try node.set("git.time_limit", "7s")
        try node.set("app.book.env.NEW", "x")
        try node.run(.protect(path: "/other", user: "bob", hash: SettingsFixture.hash))
        try node.run(.unset(path: "protect./private"))
        let edited = original.replacing("port = 8000", with: "port = 8001").replacing("branch =", with: "#")
        let report = try node.run(.apply(.init(edited, name: "f"), original: original))
        #expect(report.differences.map(\.path) == ["app.book", "git.branch"])
        let app = node.store.values[SettingKey(["app", "book"])] ?? ""
        #expect(app.contains("8001") && app.contains("NEW") && app.contains("hunter2"))
    }

    @Test("secrets that an edit removes are removed, and a mistake has its line")
    func editedSecrets() throws {
        var node = try SettingsFixture(SettingsFixture.app)
        let original = try text(of: node)
        let wrong = original.replacing("port = 8000", with: "port = 0")
        #expect(node.refusal(.apply(.init(wrong, name: "f"), original: original)).hasPrefix("f:"))
        try node.run(.apply(.init(original.replacing("env =", with: "#"), name: "f"), original: original))
        #expect(node.store.values.values.allSatisfy { !$0.contains("hunter2") })
    }

    @Test("apply says that a path becomes public and that the fixed address goes")
    func consequences() throws {
        var node = try SettingsFixture(Self.full)
        try node.run(.protect(path: "/private/inner", user: "bob", hash: SettingsFixture.hash))
        let notes = try node.reply(.dryRun(.init("#", name: "f"))).change?.notes ?? []
        #expect(notes.contains("This makes \"/private\" public."))
        #expect(notes.contains { $0.contains("removes the fixed address 192.0.2.250") })
        let inner = try node.run(.unset(path: "protect./private/inner"))
        #expect(inner.notes == ["\"/private/inner\" stays private, and now opens for the users of \"/private\"."])
    }

    @Test("setting the value that this node has decides an upgrade conflict")
    func conflict() throws {
        var node = try SettingsFixture("http.port = 81")
        let unchanged = try node.run(.set(path: "http.port", value: "81"))
        #expect(unchanged.differences.isEmpty && node.store.shared.number == 1)
        node.store.shared.conflicts = [SettingKey(["http", "port"])]
        try node.set("http.port", "81")
        #expect(node.store.shared.openConflicts.isEmpty)
    }

    @Test("confirm commits the held removals once")
    func confirm() throws {
        var node = try SettingsFixture(Self.full)
        node.file = try SettingsFixture.parse(SettingsFixture.app)
        let report = try node.run(.confirm)
        #expect(report.notes.contains("This makes \"/private\" public."))
        #expect(node.store.values == node.file.clusterValues && node.store.baseline.values == node.file.baselineValues)
        let again = try node.run(.confirm)
        #expect(
            again.notes == [
                "Nothing on this node waits for a confirmation. Run this on the node whose bramble.toml was changed."
            ])
    }

    @Test("confirm gives up missing private pages only on a node that lacks some", arguments: [true, false])
    func missingProtection(isLacking: Bool) throws {
        let node = try SettingsFixture()
        let step = try SettingsCommands(file: node.file, store: node.store, lacksProtection: isLacking).evaluate(
            .confirm)
        let plan: SettingsCommands.Plan? = if case .submit(let plan) = step { plan } else { nil }
        #expect(plan?.proposal.acceptsMissingProtection == isLacking && plan?.isEmpty == !isLacking)
    }

    @Test("a preview has the cluster's values and the file's new edits, and no secret")
    func preview() throws {
        var node = try SettingsFixture("http.port = 81\n" + Self.full)
        try node.set("http.port", "82")
        let text = "http.port = 81\ngit.branch = \"new\"\n" + Self.full
        let reply = try node.reply(.preview(.init(text, name: "f")))
        let preview = try #require(reply.preview)
        let configuration = preview.configuration(with: try SettingsFixture.parse(text))
        #expect(configuration.http.port == 82 && configuration.git.branch == "new" && configuration.apps.count == 1)
        #expect(preview.outOfDateLines.count == 1 && preview.errors.isEmpty)
        for secret in ["hunter2", SettingsFixture.hash] { #expect(try !reply.line.contains(secret)) }
    }

    @Test("each node is named by whether it has a change")
    func nodes() {
        let states: [Member.State] = [.alive, .alive, .suspect, .alive, .dead, .left]
        let members = states.enumerated().map { index, state in
            var info = MemberInfo(name: "n\(index)")
            info.sharesSettings = index != 3
            return Member(
                session: Session(node: NodeID(high: 1, low: UInt64(index)), bootCounter: 1, salt: 1), address: nil,
                state: state, incarnation: Incarnation(bootCounter: 1, salt: 1, counter: 0), info: info, since: .zero)
        }
        let nodes = SettingsChangeReport.Nodes(members, unseen: ["n10"], confirmed: [members[0].id, members[1].id])
        #expect(nodes == .init(applied: ["n0", "n1"], off: ["n4", "n5", "n10"], unconfirmed: ["n2"], older: ["n3"]))
    }
}
