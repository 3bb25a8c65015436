package import LinuxPlatform
package import Subprocess
internal import SystemPackage

/// Runs programs such as tar and mtools through swift-subprocess.
package enum ExternalProgram {
    /// Runs the executable at the absolute path `command[0]`, and returns its exit status and its combined output.
    ///
    /// It starts in `/` with empty input and only this `environment`. Ctrl-C does not reach it, because it has its own
    /// session. After `timeout`, its process group is killed.
    package static func run(
        _ command: [String], environment: [Environment.Key: String], timeout: Duration? = nil
    ) async throws(SystemError) -> (status: ChildProcess.ExitStatus, output: [UInt8]) {
        var options = PlatformOptions()
        options.createSession = true
        do {
            let result = try await Subprocess.run(
                .path(FilePath(command[0])), arguments: Arguments(Array(command.dropFirst())),
                environment: .custom(environment), workingDirectory: "/",
                platformOptions: options,
                input: .none, output: .sequence, error: .combinedWithOutput
            ) { execution in
                let watchdog = Task {
                    guard let timeout else { return }
                    try await Task.sleep(for: timeout)
                    try execution.send(signal: .kill, toProcessGroup: true)
                }
                defer { watchdog.cancel() }
                var output: [UInt8] = []
                for try await buffer in execution.standardOutput { buffer.withUnsafeBytes { output += $0 } }
                return output
            }
            switch result.terminationStatus {
            case .exited(let code): return (.exited(code), result.closureResult)
            case .signaled(let number): return (.signalled(number), result.closureResult)
            }
        } catch {
            let code = (error as? SubprocessError)?.underlyingError ?? error as? Errno ?? .ioError
            throw SystemError(operation: "start \(command[0])", code: code.rawValue)
        }
    }
}
