import Testing

@testable import Settings
@testable import TestSupport

/// `overlays/bootfs/bramble.toml`, which every card has: all settings, each behind a `#`.
struct CommentedFileTests {
    private let text: String

    init() throws { text = try TestFiles.read(Self.path()) }

    private static func path(from here: String = #filePath) -> String {
        here.split(separator: "/").dropLast(4).map { "/" + $0 }.joined() + "/overlays/bootfs/bramble.toml"
    }

    /// Whether it is a setting behind a `#`: what is said about one has a blank there.
    private static func isSetting(_ line: Substring) -> Bool {
        line.hasPrefix("#") && line.dropFirst().first?.isLowercase == true && line.contains(" = ")
    }

    /// The file with every `#` before a setting taken away.
    private var uncommented: String {
        text.split(separator: "\n", omittingEmptySubsequences: false)
            .map { Self.isSetting($0) ? String($0.dropFirst()) : String($0) }
            .joined(separator: "\n")
            .replacing("bramble-key-…", with: KeyCommandSupport.NewKey().text)
    }

    @Test("as it stands it is as good as an empty file")
    func isEmpty() throws {
        let reading = Configuration.parse(text, file: "bramble.toml", hostName: "pi")
        let empty = Configuration.parse("", file: "bramble.toml", hostName: "pi")
        #expect(reading.configuration == empty.configuration)
        #expect(reading.problems.map(\.message) == empty.problems.map(\.message))
    }

    /// The file with the example that begins with this line in force.
    private func text(with example: String) -> String {
        var isExample = false
        return text.split(separator: "\n", omittingEmptySubsequences: false).map { line in
            isExample = line == "# " + example || isExample && line.hasPrefix("# ")
            return isExample ? line.dropFirst(2) : line
        }.joined(separator: "\n")
    }

    @Test("its example of private pages is one, once there is a real hash in it")
    func hasPrivatePages() {
        let hash = "$2b$10$IVCgVO76RF1H0Bcg8uHT9us41ybJkSEVEtsj1OVbYddcYSkpCCf/a"
        let example = text(with: "[[protect]]").replacing("$2b$10$…", with: hash)
        let reading = Configuration.parse(example, file: "bramble.toml", hostName: "pi")
        #expect(reading.problems == [])
        #expect(reading.configuration?.protect == [.init(path: "/private", users: ["ann": hash])])
    }

    @Test("its example of an app is one")
    func hasApp() {
        let reading = Configuration.parse(text(with: "[[app]]"), file: "bramble.toml", hostName: "pi")
        #expect(reading.problems == [])
        #expect(reading.configuration?.apps.map(\.name) == ["guestbook"])
    }

    @Test("what it says of each is true: without the # nothing changes")
    func tellsDefaults() throws {
        let reading = Configuration.parse(uncommented, file: "bramble.toml", hostName: "bramble-4f1c")
        #expect(reading.problems == [])
        let all = try #require(reading.configuration).settings
        let defaults = try #require(Configuration.parse("", file: "", hostName: "pi").configuration).settings
        let changed = Set(all.map { "\($0.path) = \($0.value)" }).subtracting(
            defaults.map { "\($0.path) = \($0.value)" })
        #expect(Set(changed.map { $0.prefix { $0 != " " } }) == ["cluster.keys", "node.name", "floating.interface"])
    }
}
