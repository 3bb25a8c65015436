import Settings
import Testing

struct ProjectRecipeTests {
    private static func package(scripts: String, needs: String...) -> String {
        #"{"scripts": {\#(scripts)}, "dependencies": {\#(needs.map { "\"\($0)\": \"1\"" }.joined(separator: ","))}}"#
    }

    @Test(
        "A project is recognized by its files",
        arguments: [
            (["Gemfile": "gem \"github-pages\"", "index.html": ""], "Jekyll", "_site"),
            (["_config.yml": "", "_posts/": ""], "Jekyll", "_site"),
            (["go.mod": "", "hugo.toml": "", "content/": ""], "Hugo with modules", "public"),
            (
                ["package.json": package(scripts: #""build": "b", "start": "s""#, needs: "astro", "vite")], "Astro",
                "dist"
            ),
            (
                ["package.json": package(scripts: #""build": "b", "start": "s""#, needs: "vite", "express")], "Node.js",
                nil
            ),
            (["Shop.csproj": "<TargetFramework>net9.0</TargetFramework>"], ".NET", nil),
            (["manage.py": "", "requirements.txt": "django"], "Python", nil),
        ] as [([String: String], String, String?)])
    func recognition(files: [String: String], name: String, folder: String?) throws {
        let recipe = try #require(ProjectRecipe.recognize(files))
        #expect(recipe.name == name && recipe.folder == folder && ImageReference(recipe.image) != nil)
        #expect((recipe.kind == .app) == (recipe.command != nil) && (recipe.kind == .site) == (folder != nil))
    }

    @Test(
        "Finished pages and other generators get no recipe",
        arguments: [
            [:], ["index.html": "", "app.js": "alert(1)"], ["package.json": "{"], ["hugo.toml": "", "content/": ""],
            ["go.mod": "", "hugo.toml": "", "content/": "", "_vendor/": ""],
        ])
    func nothing(files: [String: String]) { #expect(ProjectRecipe.recognize(files) == nil) }

    @Test(
        "A script keeps the port that it names, unless it reads PORT",
        arguments: [
            ("server.js", "server.listen(8000)", 8000), ("server.js", "const port = 3000\napp.listen(port)", 3000),
            ("server.js", "app.listen(process.env.PORT || 3000)", nil),
            ("server.py", "HTTPServer((\"\", 8080), Handler)", 8080),
        ] as [(String, String, UInt16?)])
    func port(name: String, text: String, port: UInt16?) throws {
        let recipe = try #require(ProjectRecipe.recognize([name: text]))
        #expect(recipe.port == port && recipe.build == nil)
    }

    @Test("The advice has the lines for the settings")
    func advice() {
        let files = ["package.json": Self.package(scripts: #""start": "s""#, needs: "koa"), "package-lock.json": ""]
        #expect(
            ProjectRecipe.recognize(files)?.advice(for: "[[app]]")
                == "It looks like Node.js. Run `bramble config edit`, and set image = \"node:22\", build = \"npm ci\" and "
                + "command = \"npm start\" under [[app]].")
    }
}
