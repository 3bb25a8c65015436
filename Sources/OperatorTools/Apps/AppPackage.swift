public import ControlAPI
internal import Glibc
internal import LinuxPlatform
internal import Publishing
internal import Settings

/// The folder of a program, packed as all nodes get it: in one archive, with its links and with who may run what.
public struct AppPackage {
    /// Why a folder can't be packed, for people.
    public struct Failure: Error, CustomStringConvertible {
        /// What is wrong, and what to do.
        public let description: String
    }

    private let place: PassingFolder

    /// A folder with the archive in it, to be published.
    public var folder: String { place.path }

    /// Packs a folder. The same folder becomes the same archive.
    public init(of program: String) throws(Failure) {
        var status = stat()
        guard stat(program, &status) == 0, status.st_mode & S_IFMT == S_IFDIR else {
            throw Failure(
                description: "\(VisibleText.of(program)) isn't a folder. Write the folder that has your program in it.")
        }
        guard access("\(program)/run", F_OK) == 0 else {
            throw Failure(
                description:
                    "\(VisibleText.of(program)) has no program called run. Add one, such as a script that starts yours."
            )
        }
        guard access("\(program)/run", X_OK) == 0 else {
            throw Failure(
                description:
                    "\(VisibleText.of(program))/run isn't executable. Run `chmod +x \(VisibleText.of(program))/run`."
            )
        }
        if let script = try? WholeFile.read("\(program)/run", limit: 64 << 10), script.starts(with: "#!".utf8),
            script.prefix(while: { $0 != UInt8(ascii: "\n") }).last == UInt8(ascii: "\r")
        {
            throw Failure(
                description:
                    "\(VisibleText.of(program))/run has Windows line ends (CRLF), so Linux can't start it. Save it with LF."
            )
        }
        do throws(SystemError) { place = try PassingFolder() } catch { throw Failure(description: "\(error)") }
        do throws(SystemError) {
            try ChildProcess.run([
                "/usr/bin/tar", "--create", "--gzip", "--sort=name", "--mtime=@0", "--owner=0", "--group=0",
                "--numeric-owner",
                "--mode=u+rwX,go+rX,a-s", "--format=gnu", "--exclude-vcs", "--file", place.file(AppSite.file),
                "--directory", program, ".",
            ])
        } catch {
            remove()
            throw Failure(description: "\(VisibleText.of(program)) can't be packed: \(error)")
        }
    }

    /// Removes what was packed.
    public func remove() { place.remove() }

    /// What people are told who name an app that the settings don't have.
    public static func unknown(_ name: String, among apps: [AppStatus]) -> String {
        let names = apps.map(\.name)
        let others = names.isEmpty ? "" : " They have \(PlainNumbers.list(names))."
        return
            "the settings have no app called \(VisibleText.of(name)).\(others) Add one under [[app]], with the port at which your "
            + "program is to listen, on every node."
    }
}
