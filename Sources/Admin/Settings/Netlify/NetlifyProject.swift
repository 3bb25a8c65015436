internal import Glibc
internal import LinuxPlatform
public import SiteRules

/// Finds the `netlify.toml` of the project that a site's folder was built from.
public enum NetlifyProject {
    /// The name under which that file joins the site's files. `project-files.sh` and `publish-push` use it too.
    public static let importName = "_netlify.toml"

    /// Returns a site's passwords after translation. `read` returns a top-level file; empty if it is missing.
    public static func passwords(reading read: (String) -> [UInt8]) -> HeaderRules {
        let sources = [importName, NetlifyFile.name].map(read).filter { !$0.isEmpty }.map(NetlifyRules.init)
        let file = MergedRuleFile(read("_headers"))
        let own = HeaderRules(sources.contains(where: \.isReadable) ? file.own : file.content)
        let lines: [String] = own.passwordLines.flatMap { [$0.path, $0.field] } + sources.flatMap(\.headers)
        return HeaderRules(Array(lines.joined(separator: "\n").utf8))
    }

    /// Returns the passwords of a folder that hasn't been imported.
    public static func passwords(in folder: String) -> HeaderRules {
        passwords { name in
            let path = (name == importName ? file(above: folder) : nil) ?? "\(folder)/\(name)"
            var status = stat()
            // Opening a pipe would block.
            guard stat(path, &status) == 0, status.st_mode & S_IFMT == S_IFREG else { return [] }
            return (try? WholeFile.read(path, limit: Int(RuleProblem.maxFileSize))) ?? []
        }
    }

    /// Returns the path of the nearest file above `folder` that publishes it. A file that names no folder counts only
    /// in the parent directory.
    public static func file(above folder: String) -> String? {
        let folder = RealPath.resolve(folder)
        var parents = folder.split(separator: "/")
        for level in 0..<4 where parents.popLast() != nil {
            let directory = "/" + parents.joined(separator: "/")
            let path = directory + "/" + NetlifyFile.name
            var status = stat()
            // Anyone could have put a file into a directory such as /tmp.
            guard stat(directory, &status) == 0, status.st_mode & S_ISVTX == 0, access(path, F_OK) == 0 else {
                continue
            }
            let file = try? NetlifyFile(WholeFile.read(path, limit: NetlifyFile.maxBytes + 1))
            guard let publish = file?.publish else { if level == 0 { return path } else { continue } }
            if [file?.base ?? "", ""].contains(where: { RealPath.resolve("\(directory)/\($0)/\(publish)") == folder }) {
                return path
            }
        }
        return nil
    }
}
