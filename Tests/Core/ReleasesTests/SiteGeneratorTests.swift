import LinuxPlatform
import Testing

@testable import Releases

@Suite("A generator's sources are told from a built site")
struct SiteGeneratorTests {
    private let directory = TemporaryFolder.make()

    private func generator(_ files: String...) throws -> String? {
        SiteGenerator.detect(try site(files), in: try ObjectStore(directory: directory["store"]))?.name
    }

    /// Detects the generator of a site with this index page and other files, which all have `content`.
    private func generator(page: String, files: [String], content: String = "{}") throws -> String? {
        let store = try ObjectStore(directory: directory["store"])
        var entries: [Manifest.Entry] = []
        for path in files + ["index.html"] {
            let bytes = Array((path == "index.html" ? page : content).utf8)
            entries.append(Manifest.Entry(path: path, object: try store.put(bytes), size: UInt64(bytes.count)))
        }
        return SiteGenerator.detect(try Manifest(entries: entries), in: store)?.name
    }

    @Test("a bundler without a configuration file is recognized by the index page")
    func bundlers() throws {
        let files = ["package.json", "src/main.ts", "app.tsx"]
        let vite = "<div id=app></div><script type='module' src='/src/main.ts'></script>"
        let parcel = "<script\r\n type=module src=./app.tsx></script>"
        let trunk = "<link data-trunk rel='rust'/>"
        let names: [String?] = [
            try generator(page: vite, files: files, content: #"{"devDependencies": {"vite": "7"}}"#),
            try generator(page: parcel, files: files, content: #"{"devDependencies": {"parcel": "2"}}"#),
            try generator(page: vite, files: files),
            try generator(page: trunk, files: ["Trunk.toml"]),
        ]
        #expect(names == ["Vite", "Parcel", "a bundler", "Trunk"])
    }

    @Test(
        "a page that works in a browser may lie next to sources",
        arguments: [
            "<h1>Hello</h1>", "<script type=module src=app.js></script>",
            "<!-- <script type=module src=app.tsx></script> <link data-trunk> -->",
            "<script src=https://example.org/babel.js></script><script type=text/babel src=app.tsx></script>",
            "<script src=es-module-shims.js></script><script type=module src=app.tsx></script>",
            "<script type=module src=https://example.org/app.tsx></script>",
            "<link data-trunk rel=rust><script src=app.js></script>",
        ])
    func working(page: String) throws {
        #expect(try generator(page: page, files: ["package.json", "Trunk.toml", "app.js", "app.tsx"]) == nil)
    }

    @Test("rules can make a source file run", arguments: ["_headers", "_redirects"])
    func withRules(file: String) throws {
        let page = "<script type=module src=app.ts></script>"
        #expect(try generator(page: page, files: ["package.json", "app.ts", file]) == nil)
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
