/// Renders `/.bramble/`. The page has no script and loads nothing, so it also works when little else does.
enum OverviewPage {
    /// Sites share this page's origin, so it allows nothing but its own style.
    static let contentSecurityPolicy = "default-src 'none'; style-src 'unsafe-inline'; base-uri 'none'"

    private static let endpoints = [
        ("api/status", "the cluster as this node sees it (JSON)"),
        ("health", "200 if this node can serve the site, otherwise 503 and the reason"),
        ("leader", "200 if this node has the floating address, otherwise 503"),
        ("backup", "200 if this node is on standby, otherwise 503"), ("metrics", "for Prometheus"),
    ]

    static func render(_ overview: ClusterOverview, node: String, hasDashboard: Bool) -> String {
        let warnings = overview.warnings.map { "<li>\(escaped($0))</li>" }.joined()
        let links = endpoints.map { "<dt><a href=\"\($0)\">\($0)</a></dt><dd>\($1)</dd>" }.joined(separator: "\n")
        return """
            <!doctype html>
            <html lang="en">
            <meta charset="utf-8">
            <meta name="viewport" content="width=device-width, initial-scale=1">
            <title>Node \(escaped(node))</title>
            <style>\(style)</style>
            <header><div><h1>Bramble</h1><p>Answered by node \(escaped(node))</p></div>
            \(hasDashboard ? "<a class=\"button\" href=\"dashboard\">Open the dashboard</a>" : "")</header>
            <main>
            <section class="summary \(overview.isWell ? "good" : "warning")">
            <h2>\(overview.isWell ? "All is well." : "What you should know")</h2>
            \(warnings.isEmpty ? "" : "<ul>\(warnings)</ul>")<p>\(escaped(overview.summary))</p>
            </section>
            \(section("Nodes", overview.nodes))
            \(section("Apps", overview.apps))
            <h2>For programs</h2>
            <dl>
            \(links)
            </dl>
            </main>

            """
    }

    private static func section(_ title: String, _ items: [ClusterOverview.Item]) -> String {
        guard !items.isEmpty else { return "" }
        let cards = items.map { item in
            "<li class=\"\(item.condition.rawValue)\"><div><h3>\(escaped(item.name))</h3><b>\(escaped(item.state))</b></div>"
                + item.details.map { "<p>\(escaped($0))</p>" }.joined() + "</li>\n"
        }
        return "<h2>\(title)</h2>\n<ul class=\"cards\">\n\(cards.joined())</ul>"
    }

    private static func escaped(_ text: String) -> String { BuiltInPages.htmlEscaped(text) }

    private static let style = """
        :root { color-scheme: light dark; --paper: #f8f6f3; --card: #fff; --edge: #e6e1e9; --ink: #1d1a24;
          --quiet: #655e70; --link: #6239dc }
        .good { --tone: #1c7030; --tint: #e5f6e8 } .warning { --tone: #845400; --tint: #fff3d4 }
        .bad { --tone: #b81e53; --tint: #fee9f0 }
        @media (prefers-color-scheme: dark) {
          :root { --paper: #141118; --card: #1f1b26; --edge: #332d3d; --ink: #f0ecf4; --quiet: #aca4b8; --link: #b9a2fc }
          .good { --tone: #6fd787; --tint: #1b3324 } .warning { --tone: #f5c451; --tint: #392e15 }
          .bad { --tone: #ff92b3; --tint: #421d2c } }
        body { margin: 0 auto; padding: 2rem 1.25rem; max-width: 60rem; background: var(--paper); color: var(--ink);
          font: 1rem/1.5 system-ui, sans-serif; overflow-wrap: anywhere }
        header, .cards div { display: flex; flex-wrap: wrap; gap: .5rem 1rem; justify-content: space-between; align-items: center }
        h1, h3, p, dd { margin: 0 } h1 { font-size: 1.8rem; letter-spacing: -.025em; line-height: 1.2 }
        h2 { margin: 2rem 0 .7rem; font-size: 1.05rem } h3 { font-size: 1.05rem }
        header p, .cards p, dd { color: var(--quiet) } a { color: var(--link) }
        .button { padding: .6rem 1.1rem; border-radius: 9px; background: #7048e8; color: #fff; font-weight: 600; text-decoration: none }
        .summary { margin-top: 1.5rem; padding: 1.1rem 1.3rem; border-radius: 14px; background: var(--tint) }
        .summary h2 { margin: 0; font-size: 1.3rem; color: var(--tone) } .summary ul { margin: .4rem 0; padding-left: 1.2rem }
        .cards { display: grid; gap: .8rem; grid-template-columns: repeat(auto-fill, minmax(16rem, 1fr)); margin: 0;
          padding: 0; list-style: none }
        .cards li, dl { padding: 1rem 1.2rem; border: 1px solid var(--edge); border-radius: 14px; background: var(--card) }
        .cards div { margin-bottom: .4rem } .cards p { font-size: .9rem }
        b { padding: .1rem .65rem; border-radius: 1rem; background: var(--tint); color: var(--tone); font-size: .85rem; font-weight: 600 }
        dl { display: grid; grid-template-columns: max-content 1fr; gap: .4rem 1.2rem; margin: 0; font-size: .9rem }
        """
}
