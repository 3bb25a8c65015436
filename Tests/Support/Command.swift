import Glibc
import LinuxPlatform

/// Runs the built `bramble` executable.
enum Command {
    struct Result: Hashable {
        /// The exit code, or the negated signal number.
        var status: Int32
        var output: String
        var errors: String
    }

    /// The executable's path, in the test runner's directory.
    static let path: String = {
        guard let runner = realpath("/proc/self/exe", nil) else { return "" }
        defer { free(runner) }
        return String(cString: runner).droppingLastComponent + "/bramble"
    }()

    static var isBuilt: Bool { access(path, X_OK) == 0 }

    /// Runs the program and waits for it to exit. Its output goes to files, because a full pipe would block it.
    static func run(_ arguments: [String], asUser user: String? = nil, program: String = path) throws -> Result {
        let directory = try TemporaryFolder()
        let (output, errors) = (directory.file("out"), directory.file("err"))
        var actions = posix_spawn_file_actions_t()
        posix_spawn_file_actions_init(&actions)
        defer { posix_spawn_file_actions_destroy(&actions) }
        posix_spawn_file_actions_addopen(&actions, 0, "/dev/null", O_RDONLY, 0)
        posix_spawn_file_actions_addopen(&actions, 1, output, O_WRONLY | O_CREAT, 0o600)
        posix_spawn_file_actions_addopen(&actions, 2, errors, O_WRONLY | O_CREAT, 0o600)
        let command = user.map { ["setpriv", "--reuid", $0, "--clear-groups"] } ?? []
        var argv = (command + [program] + arguments).map { strdup($0) } + [nil]
        defer { argv.forEach { free($0) } }
        var process: pid_t = 0
        guard posix_spawnp(&process, command.first ?? program, &actions, nil, &argv, environ) == 0 else {
            throw TestFiles.Failure(call: "run \(path)")
        }
        var status: Int32 = 0
        while waitpid(process, &status, 0) < 0, errno == EINTR {}
        let code = status & 0x7F == 0 ? status >> 8 & 0xFF : -(status & 0x7F)
        return Result(status: code, output: try TestFiles.read(output), errors: try TestFiles.read(errors))
    }
}
