internal import CLinux
internal import Glibc

/// Finds other hosts' rule files above the published folder.
///
/// A sender reports each as a hidden marker file, which no version publishes.
public enum OuterRules {
    /// The files' names. `project-files.sh` has the same list.
    public static let names = [
        "vercel.json", "now.json", "firebase.json", "staticwebapp.config.json", "static.json", "_routes.json",
        "wrangler.toml", "wrangler.json", "wrangler.jsonc", "nginx.conf", "Caddyfile", "app.yaml", "render.yaml",
        "customHttp.yml", "serve.json", "Staticfile", "Staticfile.auth", "netlify.yml", "netlify.yaml", "web.config",
        "Web.config", ".htaccess",
    ]
    /// The start of a marker's name. The file's name follows.
    public static let markerPrefix = ".bramble-above-"

    /// Returns those next to `folder`, or at the top of a project up to four levels above it.
    public static func find(above folder: String) -> [String] {
        var (directory, found) = (folder, [String]())
        func has(_ name: String) -> Bool { access("\(directory)/\(name)", F_OK) == 0 }
        for level in 0..<4 {
            directory += "/.."
            var status = stat()
            // A shared directory such as /tmp is no project.
            guard stat(directory, &status) == 0, status.st_mode & S_ISVTX == 0 else { break }
            if level == 0 || has("package.json") || has(".git") { found += names.filter(has) }
        }
        return found
    }

    /// Returns those in the folders above `page`.
    static func find(above page: StartPage, in project: Manifest) -> [String] {
        page.ancestors.flatMap { folder in names.map { folder + $0 } }.filter { project.files[$0] != nil }
    }

    /// Returns the file that a marker stands for; nil for any other path.
    static func name(markedBy path: String) -> String? {
        path.hasPrefix(markerPrefix) ? names.first { markerPrefix + $0 == path } : nil
    }
}
