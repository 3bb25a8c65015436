import ArgumentParser
import ControlAPI
import Glibc
import OperatorTools

/// Watches the nodes change to another program of an app, one after the other.
struct RolloutMonitor {
    let name: String
    /// The release that they had, if any.
    let previousRelease: String?
    let timeout: Int
    let json: Bool
    let client: ControlClient

    /// What the node on this machine says of an app. If there is none of this name, the command ends.
    static func fetchApp(_ name: String, from client: ControlClient) throws -> AppStatus {
        let apps: [AppStatus]
        do throws(ControlClient.Failure) { apps = try client.status().apps ?? [] } catch {
            throw Output.report(error, code: 2)
        }
        if let app = apps.first(where: { $0.name == name }) { return app }
        Output.writeDiagnostic("bramble: \(AppPackage.unknownAppMessage(name, among: apps))")
        throw ExitCode(1)
    }

    /// Shows how far they are with this release, until they are through.
    func waitForRollout(_ release: String) throws {
        let progressLine = ProgressLine()
        let deadline = ContinuousClock.now + .seconds(timeout)
        var last: RolloutProgress?
        // Which node has refused a release may be known a moment later than that it was taken back.
        var pollsLeftForNodeName = 16
        while ContinuousClock.now < deadline {
            let report: StatusReport
            do throws(ControlClient.Failure) { report = try client.status() } catch {
                progressLine.clear()
                throw Output.report(error, code: 2)
            }
            let progress = RolloutProgress(of: name, release, after: previousRelease, in: report)
            last = progress
            progressLine.show(progress.text)
            if progress.state == .refused, progress.refusing.isEmpty, pollsLeftForNodeName > 0 {
                pollsLeftForNodeName -= 1
            } else if progress.state != .changing {
                progressLine.clear()
                if json { Output.writeLine(try JSONCoding.string(progress)) }
                guard progress.state == .live else {
                    if !json { Output.writeDiagnostic("bramble: \(progress.text)") }
                    throw ExitCode(1)
                }
                return json ? () : Output.writeMessage(progress.text)
            }
            usleep(250_000)
        }
        progressLine.clear()
        if json, let last { Output.writeLine(try JSONCoding.string(last)) }
        Output.writeDiagnostic(
            "bramble: not done after \(timeout) s. The nodes carry on; `bramble status` shows the progress.")
        throw ExitCode(3)
    }
}
