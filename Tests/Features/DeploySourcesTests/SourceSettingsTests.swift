import ClusterState
import Testing
import Wire

@testable import DeploySources
@testable import Settings

@Suite("The settings of sources")
struct SourceSettingsTests {
    private static let section = """
        [[source]]
        repository = "https://github.com/you/blog"
        branch = "main"
        build = "hugo"          # optional
        folder = "public"
        site = "blog.example.org"   # or app = "guestbook"; default: the main site

        """

    @Test("a section without a name is named after its site or app, also among the cluster's settings")
    func defaultNames() throws {
        let others = "[[source]]\nrepository = 'git@a.example:b'\n[[source]]\nbucket = 'abc'\napp = 'shop'\n"
        let file = try Sample.file(Self.section + others)
        #expect(file.problems.isEmpty)
        #expect(file.configuration?.sources.map(\.name) == ["blog-example-org", "main-site", "shop"])
        let resolved = ResolvedConfiguration(file: file, values: file.clusterValues.sortedByKey)
        #expect(resolved.configuration.sources == file.configuration?.sources)
    }

    @Test("applying a section without a name keeps its secrets")
    func apply() throws {
        let editor = try Sample.editor(Self.section + "token = 'hush'\n")
        #expect(try editor.apply(Self.section, name: "f").edits.isEmpty)
    }

    @Test("a credential in the address becomes the token, however it is set, and is never shown")
    func credentialInAddress() throws {
        let address = "https://ann:hush%2Fhush@example.org/blog"
        let text = "[[source]]\nrepository = '\(address)'\n"
        let source = try #require(try Sample.file(text).configuration?.sources.first)
        #expect(source.repository == "https://example.org/blog" && source.token == "ann:hush/hush")
        let old = try Sample.editor("[[source]]\nrepository = 'https://example.org/old'\ntoken = 'old'\n")
        let expected = try Sample.values(text)
        #expect(SettingValues().applying(try old.set("source.main-site.repository", to: address)) == expected)
        #expect(SettingValues().applying(try old.apply(text, name: "f").edits) == expected)
        let shown = try Sample.editor(text).render(includingDefaults: true, includingNodeSettings: true) { _ in
            nil
        }
        #expect(shown.contains("https://example.org/blog") && !shown.contains("hush"))
    }

    @Test(
        "a mistake names its key, and never a secret",
        arguments: [
            ("repository", "branch = 'main'"), ("repository", "repository = 'https://a:hush@example.org/a b'"),
            ("repository", "repository = 'ssh://a:hush@example.org/a'"), ("repository", "repository = '/srv/hush'"),
            ("repository", "repository = 'https://example.org/a?token=hush'"),
            ("repository", "repository = 'https://hush@example.org/a', token = 'hush2'"),
            ("build", "repository = 'git@a:b', build = 'hugo'"),
            ("site", "repository = 'git@a:b', site = 'a.example', app = 'a'"),
            ("site", "repository = 'git@a:b', site = 'a.bramble-app'"),
            ("site", "repository = 'git@a:b' }, { repository = 'git@a:c', name = 'c'"),
            ("previews", "repository = 'git@a:b', previews = ['*'], app = 'a'"),
            ("webhook_secret", "repository = 'git@a:b', webhook_secret = 'hush'"),
            ("branch", "bucket = 'abc', branch = 'main'"),
        ])
    func mistakes(key: String, fields: String) {
        let problems = Configuration.parse("source = [{ \(fields) }]", file: "f", hostName: "oak").problems
        #expect(problems.count == 1)
        #expect(problems.allSatisfy { $0.path?.hasSuffix(key) == true && !"\($0)".contains("hush") })
    }
}

private enum Sample {
    static func file(_ text: String = "") throws -> Configuration.LoadResult {
        let file = Configuration.parse(text, file: "bramble.toml", hostName: "pi")
        try #require(!file.isRejected, "\(file.problems)")
        return file
    }

    static func values(_ text: String) throws -> SettingValues { try file(text).clusterValues }

    static func editor(_ text: String) throws -> SettingsEditor {
        SettingsEditor(file: try file(), values: try values(text))
    }
}
