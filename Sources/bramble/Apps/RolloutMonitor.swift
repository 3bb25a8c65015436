import ArgumentParser
import ControlAPI
import Glibc
import OperatorTools

/// Watches the nodes change to another program of an app, one after the other.
struct ProgramWatch {
    let name: String
    /// The release that they had, if any.
    let before: String?
    let timeout: Int
    let json: Bool
    let client: ControlClient

    /// What the node on this machine says of an app. If there is none of this name, the command ends.
    static func app(_ name: String, of client: ControlClient) throws -> AppStatus {
        let apps: [AppStatus]
        do throws(ControlClient.Failure) { apps = try client.status().apps ?? [] } catch {
            throw Output.failure(error, code: 2)
        }
        if let app = apps.first(where: { $0.name == name }) { return app }
        Output.note("bramble: \(AppPackage.unknown(name, among: apps))")
        throw ExitCode(1)
    }

    /// Shows how far they are with this release, until they are through.
    func follow(_ release: String) throws {
        let line = ProgressLine()
        let end = ContinuousClock.now + .seconds(timeout)
        var last: ProgramProgress?
        // Which node has refused a release may be known a moment later than that it was taken back.
        var looksForName = 16
        while ContinuousClock.now < end {
            let report: StatusReport
            do throws(ControlClient.Failure) { report = try client.status() } catch {
                line.clear()
                throw Output.failure(error, code: 2)
            }
            let progress = ProgramProgress(of: name, release, after: before, in: report)
            last = progress
            line.show(progress.text)
            if progress.state == .refused, progress.refusing.isEmpty, looksForName > 0 {
                looksForName -= 1
            } else if progress.state != .changing {
                line.clear()
                if json { Output.line(try JSONText.text(progress)) }
                guard progress.state == .live else {
                    if !json { Output.note("bramble: \(progress.text)") }
                    throw ExitCode(1)
                }
                return json ? () : Output.say(progress.text)
            }
            usleep(250_000)
        }
        line.clear()
        if json, let last { Output.line(try JSONText.text(last)) }
        Output.note("bramble: not done after \(timeout) s. The nodes carry on; `bramble status` shows the progress.")
        throw ExitCode(3)
    }
}
