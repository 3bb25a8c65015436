import Settings
import Testing

@testable import DeploySources

@Suite struct SourceDefaultsTests {
    private func settings(_ files: [String: String], build: String = "", folder: String = "") -> [String] {
        var source = SourceSettings()
        (source.buildCommand, source.folder) = (build, folder)
        let defaults = SourceDefaults(for: source, files: files)
        return [defaults.command, defaults.folder]
    }

    @Test func netlifysProductionSettingsFillOnlyWhatIsEmpty() {
        let text = """
            build = { base = "web/", command = "make draft", publish = "/out" }
            context.production = { command = "make", environment = { A = "it's", NODE_VERSION = "22" } }
            """
        var files = ["netlify.toml": text]
        #expect(settings(files) == [#"cd './web' && export A='it'\''s' && make"#, "web/out"])
        #expect(settings(files, build: "own", folder: "docs") == ["own", "docs"])
        (files["docs/"], files["docs/index.html"]) = ("", "")
        #expect(settings(files, folder: "docs") == ["", "docs"])
    }

    @Test(arguments: [
        ("command = 'npm run build', publish = 'dist'", true), ("base = 'web'", true), ("publish = '.'", false),
    ])
    func aStartPageAtTheTopIsPublishedAsItIs(fields: String, warns: Bool) {
        let files = ["netlify.toml": "build = { \(fields) }", "index.html": ""]
        #expect(settings(files) == ["", ""])
        #expect((SourceDefaults(for: SourceSettings(), files: files).note != nil) == warns)
    }

    @Test(arguments: [("vite", true), ("parcel", true), ("hexo", false)])
    func aBundlersStartPageIsASource(generator: String, isBuilt: Bool) {
        let package = #"{"scripts": {"build": "b"}, "devDependencies": {"\#(generator)": "1"}}"#
        let defaults = SourceDefaults(for: SourceSettings(), files: ["package.json": package, "index.html": ""]) { _ in
            true
        }
        #expect(defaults.command.hasSuffix("npm run build") == isBuilt && defaults.folder == (isBuilt ? "dist" : ""))
    }

    @Test(arguments: [true, false])
    func aBundlersProjectIsBuiltWithNetlifysSettings(needsImage: Bool) {
        let files = [
            "package.json": #"{"scripts": {"build": "b"}, "devDependencies": {"vite": "1"}}"#, "index.html": "",
            "netlify.toml": "build = { command = 'npm run build:prod', publish = 'build' }",
        ]
        let defaults = SourceDefaults(for: SourceSettings(), files: files) { _ in needsImage }
        #expect(defaults.command == "npm install && npm run build:prod")
        #expect(defaults.folder == "build" && defaults.note == nil && defaults.image.isEmpty != needsImage)
    }

    @Test func netlifysCommandFindsThePackagesThatNetlifyWouldInstall() {
        let astro = [
            "package.json": #"{"scripts": {"build": "b"}, "dependencies": {"astro": "1"}}"#, "package-lock.json": "",
            "netlify.toml": "build = { command = 'astro build', publish = 'dist' }",
        ]
        let npm = SourceDefaults(for: SourceSettings(), files: astro) { _ in true }
        #expect(npm.command == #"npm ci && export PATH="$PWD/node_modules/.bin:$PATH" && astro build"#)
        #expect(npm.image == "node:22")
        #expect(settings(astro, build: "own", folder: "dist") == ["own", "dist"])

        let jekyll = [
            "Gemfile": "gem 'jekyll'", "index.html": "",
            "netlify.toml": "build = { command = 'jekyll build', publish = '_site', environment = { A = 'b' } }",
        ]
        let ruby = SourceDefaults(for: SourceSettings(), files: jekyll) { _ in true }
        #expect(ruby.command == "export A='b' && bundle install && jekyll build" && ruby.image == "ruby:3.3")
        #expect(settings(jekyll) == ["export A='b' && jekyll build", "_site"])
    }

    @Test(arguments: [".", "../out"])
    func aBuildWithoutAFolderOfItsOwnIsNotTaken(folder: String) {
        #expect(settings(["netlify.toml": "build = { command = 'make', publish = '\(folder)' }"]) == ["", ""])
    }

    @Test func onlyHugosUnbuiltSourcesGetItsCommand() {
        #expect(
            settings(["hugo.toml": "baseURL = 'https://example.org/'", "themes/": ""]) == [
                "hugo --baseURL /", "public",
            ])
        #expect(
            settings(["a/": "", "a/hugo.yaml": "publishDir: docs", "a/content/": ""], folder: "a") == [
                "cd './a' && hugo", "a/docs",
            ])
        #expect(settings(["config.json": "", "content/": "", "index.html": ""]) == ["", ""])
        #expect(settings(["config.toml": "base_url = '/'", "content/": ""]) == ["", ""])
    }
}
