/// Finds the files that other hosts interpret or execute, and Bramble doesn't.
enum ForeignFiles {
    /// Lowercased names that count at the top level.
    private static let ruleFiles: Set<Substring> = [
        "vercel.json", "now.json", "firebase.json", "staticwebapp.config.json", "static.json", "_routes.json",
        "wrangler.toml", "wrangler.json", "wrangler.jsonc", "nginx.conf", "caddyfile", "app.yaml", "render.yaml",
        "customhttp.yml", "serve.json", "staticfile", "staticfile.auth", "netlify.yml", "netlify.yaml",
    ]
    /// Lowercased names that count in any folder.
    private static let folderRuleFiles: Set<Substring> = ["web.config", "netlify.toml"]
    private static let serverExtensions: Set<Substring> = [
        "php", "php3", "php4", "php5", "php7", "php8", "phtml", "asp", "aspx", "ashx", "asmx", "asax", "cshtml", "jsp",
        "jspx", "cfm", "cfc", "cgi", "fcgi", "wsgi", "shtml",
    ]
    private static let backupExtensions: Set<Substring> = ["bak", "old", "orig", "save", "inc", "dist"]
    private static let scriptExtensions: Set<Substring> = ["js", "mjs", "cjs", "ts", "mts", "py", "go", "rb"]
    private static let serverPrefixes = ["_worker.js", "cgi-bin/", "netlify/functions/", "netlify/edge-functions/"]

    static func warnings(in site: Manifest, skipping skippedFiles: SkipSummary) -> [ImportWarning] {
        var rules = skippedFiles.ignored.files.map(\.path).filter { $0.hasSuffix(".htaccess") }
        var code: [String] = []
        // Elsewhere, `api/` is usually documentation with scripts for the browser.
        let scriptPrefixes = ["functions/"] + (site.files["vercel.json"] == nil ? [] : ["api/", "middleware."])
        for file in site.files {
            let path = file.path.lowercased()
            let name = path.split(separator: "/").last ?? ""
            let suffix = name.split { $0 == "." || $0 == "~" }.dropFirst().last { !backupExtensions.contains($0) } ?? ""
            if ruleFiles.contains(path[...]) || folderRuleFiles.contains(name) {
                rules.append(file.path)
            } else if serverExtensions.contains(suffix) || serverPrefixes.contains(where: path.hasPrefix)
                || scriptExtensions.contains(suffix) && scriptPrefixes.contains(where: path.hasPrefix)
            {
                code.append(file.path)
            }
        }
        // Name first what most likely has passwords.
        code = code.filter { $0.contains("config") } + code.filter { !$0.contains("config") }
        return (rules.isEmpty ? [] : [.foreignRules(files: list(rules))])
            + (code.isEmpty ? [] : [.serverCode(files: list(code))])
    }

    private static func list(_ paths: [String]) -> String {
        paths.prefix(6).joined(separator: ", ") + (paths.count > 6 ? " and \(paths.count - 6) more" : "")
    }
}
