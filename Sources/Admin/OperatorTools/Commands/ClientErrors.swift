package import ArgumentParser
package import ControlAPI

extension Output {
    /// Runs a step of a command. If that fails, prints the error and throws its exit code.
    package static func reportingErrors<Value>(_ step: () throws -> Value) throws -> Value {
        do { return try step() } catch {
            throw error as? ExitCode ?? (error as? ControlClient.Failure)?.report()
                ?? (error as? PublishClient.Failure)?.report() ?? report(error)
        }
    }
}

extension ControlClient {
    /// Fetches the status report. If that fails, prints the error and throws exit code 2.
    package func requireStatus() throws -> StatusReport {
        do throws(ControlClient.Failure) { return try status() } catch { throw Output.report(error, code: 2) }
    }
}

extension ControlClient.Failure {
    /// Prints the error and returns the exit code: 1 if the daemon rejected the request, 2 otherwise.
    package func report() -> ExitCode {
        if case .rejected = self { return Output.report(self) }
        return Output.report(self, code: 2)
    }
}

extension PublishClient.Failure {
    /// Prints the error and returns the exit code: 2 if the daemon can't be reached, 1 otherwise.
    package func report() -> ExitCode {
        if case .unreachable = self { return Output.report(self, code: 2) }
        return Output.report(self)
    }
}
