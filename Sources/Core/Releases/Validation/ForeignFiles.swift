/// Finds the files that other hosts interpret or execute, and Bramble doesn't.
public enum ForeignFiles {
    /// Lowercased names that count at the top level.
    private static let ruleFiles = Set(OuterRules.names.map { $0.lowercased()[...] })
    /// Lowercased names that count in any folder.
    private static let folderRuleFiles: Set<Substring> = ["web.config", "netlify.toml"]
    private static let serverExtensions: Set<Substring> = [
        "php", "php3", "php4", "php5", "php7", "php8", "phtml", "asp", "aspx", "ashx", "asmx", "asax", "cshtml", "jsp",
        "jspx", "cfm", "cfc", "cgi", "fcgi", "wsgi", "shtml",
    ]
    private static let backupExtensions: Set<Substring> = [
        "bak", "old", "orig", "save", "inc", "dist", "backup", "gz", "br", "zst",
    ]
    private static let scriptExtensions: Set<Substring> = ["js", "mjs", "cjs", "ts", "mts", "py", "go", "rb"]
    private static let serverPrefixes = ["_worker.js", "cgi-bin/", "netlify/functions/", "netlify/edge-functions/"]

    /// `outerRules` are rule files above the published folder.
    static func warnings(in site: Manifest, skipping skippedFiles: SkipSummary, outerRules: [String]) -> [ImportWarning]
    {
        let hidden = skippedFiles.ignored.files.map(\.path).filter { $0.hasSuffix(".htaccess") }
        let published: [String] = site.files.lazy.map(\.path).filter {
            let path = $0.lowercased()
            return ruleFiles.contains(path[...]) || folderRuleFiles.contains(path.split(separator: "/").last ?? "")
        }
        let rules =
            skippedFiles.outerRules.union(outerRules).subtracting(hidden + published).sorted() + hidden + published
        let code = serverCode(in: site)
        return (rules.isEmpty ? [] : [.foreignRules(files: list(rules))])
            + (code.isEmpty ? [] : [.serverCode(files: list(code))])
    }

    /// Returns the paths of the server code that `live` doesn't serve already, those with likely passwords first.
    public static func serverCode(in site: Manifest, over live: Manifest? = nil) -> [String] {
        var code: [String] = []
        // Elsewhere, `api/` is usually documentation with scripts for the browser.
        let scriptPrefixes = ["functions/"] + (site.files["vercel.json"] == nil ? [] : ["api/", "middleware."])
        for file in site.files where live?.files[file.path]?.object != file.object {
            let path = file.path.lowercased()
            let name = path.split(separator: "/").last ?? ""
            let suffix = name.split { $0 == "." || $0 == "~" }.dropFirst().last { !backupExtensions.contains($0) } ?? ""
            if serverExtensions.contains(suffix) || serverPrefixes.contains(where: path.hasPrefix)
                || scriptExtensions.contains(suffix) && scriptPrefixes.contains(where: path.hasPrefix)
            {
                code.append(file.path)
            }
        }
        return code.filter { $0.contains("config") } + code.filter { !$0.contains("config") }
    }

    /// Names the first few paths, and counts the rest.
    public static func list(_ paths: [String]) -> String {
        paths.prefix(6).joined(separator: ", ") + (paths.count > 6 ? " and \(paths.count - 6) more" : "")
    }
}
