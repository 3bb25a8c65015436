internal import Glibc
internal import LinuxPlatform

/// Finds the `netlify.toml` of the project that a site's folder was built from.
public enum NetlifyProject {
    /// The name under which that file joins the site's files. `build-site`, `fetch-checkout.sh` and `publish-push` use it too.
    public static let importName = "_netlify.toml"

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
