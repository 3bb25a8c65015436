internal import ArgumentParser
internal import ControlAPI
package import LinuxPlatform
package import Settings
package import Wire

/// The steps that give all nodes a third party's program.
package enum ProgramDistribution {
    /// Calls `fetch` for all processors, because a node or a linked home with another one may come later. Only a
    /// failure for this node's processor is thrown.
    package static func download(_ name: String, fetch: (Processor) async throws(FileEditError) -> Void)
        async throws(FileEditError)
    {
        let progressLine = ProgressLine()
        for processor in [Processor.current] + Processor.allCases.filter({ $0 != .current }) {
            progressLine.show("downloading \(name) for \(processor)")
            do throws(FileEditError) {
                defer { progressLine.clear() }
                try await fetch(processor)
            } catch {
                if processor == .current { throw error }
                Output.writeDiagnostic(
                    "bramble: \(error) Only nodes with the processor \(Processor.current) can run it.")
            }
        }
    }

    /// Publishes a folder as the release of a pseudo host. If that fails, prints why and throws an exit code.
    package static func publish(_ folder: String, as host: HostName, origin: String, _ daemon: DaemonOptions) throws {
        let options = PublishOptions(isForced: true, origin: origin, site: host)
        let progressLine = ProgressLine()
        defer { progressLine.clear() }
        let report: PublishReport
        do throws(PublishClient.Failure) {
            report = try PublishClient(controlPath: daemon.controlPath).publish(folder, options) {
                progressLine.show($0.text)
            }
        } catch {
            progressLine.clear()
            throw error.report()
        }
        guard let reason = report.outcome.rejectionReason else { return }
        progressLine.clear()
        throw Output.report(FileEditError(reason))
    }
}
