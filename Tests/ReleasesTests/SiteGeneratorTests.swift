import Testing

@testable import Releases

@Suite("A generator's sources are told from a built site")
struct SiteGeneratorTests {
    private let directory = TemporaryDirectory()

    private func generator(_ files: String...) throws -> String? {
        SiteGenerator.detect(try site(files), in: try ObjectStore(directory: directory["store"]))?.name
    }

    @Test(
        "Hugo's content and themes are recognized with any configuration file",
        arguments: ["hugo.toml", "hugo.yml", "config.toml", "config.yaml", "config.yml", "config.json"])
    func hugo(config: String) throws {
        #expect(try generator(config, "content/a.md", "themes/t/layouts/index.html", "index.html") == "Hugo")
        #expect(try generator(config, "content/a.md", "themes/t/theme.toml", "index.html") == "Hugo")
        #expect(try generator(config, "content/a.md") == "Hugo", "the theme is a submodule")
    }

    @Test("a built site may have the same names", arguments: ["config.yaml", "config.yml", "config.json"])
    func built(config: String) throws {
        #expect(try generator(config, "index.html", "content/a.md", "themes/dark/style.css") == nil)
        #expect(try generator(config, "index.html", "content/a.html", "themes/dark/layouts/grid.css") == nil)
        #expect(try generator(config, "content/a.html", "themes/dark.css") == nil)
    }
}
