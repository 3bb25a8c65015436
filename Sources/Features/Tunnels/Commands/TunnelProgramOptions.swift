internal import ArgumentParser
internal import LinuxPlatform
internal import OperatorTools
internal import Settings

/// The options that say where a tunnel's program comes from, with the code that gives it to all nodes.
struct TunnelProgramOptions: ParsableArguments {
    @Option(
        name: .customLong("program"),
        help: .init(
            "A file with the connector's program, at most 128 MB. Repeat it for nodes with another processor.",
            valueName: "file"))
    var files: [String] = []

    @Option(
        name: .long,
        help: .init(
            "The folder to download cloudflared from. Default: \(ProgramDownload.latestCloudflared).", valueName: "url")
    )
    var from: String?

    func validate() throws {
        guard let from else { return }
        guard files.isEmpty else { throw ValidationError("Use --program or --from, not both.") }
        guard TunnelEntry.isValidDownloadFolder(from) else {
            throw ValidationError("--from must be an address that starts with https://.")
        }
    }

    /// Reads or downloads the program, and publishes it. If that fails, prints why and throws an exit code.
    func publish(for name: String, isCloudflare: Bool, _ daemon: DaemonOptions) async throws {
        let program = try Output.reportingErrors { try ConnectorPackage() }
        defer { program.cleanUp() }
        SignalPipe.onTermination(program.cleanUp)
        do throws(FileEditError) {
            if files.isEmpty { try await download(into: program) }
            for file in files { try await program.add(file: file, allowsScript: !isCloudflare) }
            guard program.hasProgram(for: .current) else {
                throw FileEditError(
                    "the program is for another processor. This node needs one for \(Processor.current).")
            }
        } catch {
            throw Output.report(FileEditError("\(error) Nothing was changed."))
        }
        try ProgramDistribution.publish(
            program.package.folder, as: try TunnelCommand.pseudoHost(for: name), origin: "tunnel \(name)", daemon)
    }

    private func download(into program: ConnectorPackage) async throws(FileEditError) {
        let download = ProgramDownload(from: from ?? ProgramDownload.latestCloudflared)
        do throws(FileEditError) {
            try await ProgramDistribution.download("cloudflared") { processor throws(FileEditError) in
                try await program.add(try await download.cloudflared(for: processor), for: processor)
            }
        } catch {
            throw FileEditError("\(error) You can download it elsewhere, and name the file with --program.")
        }
    }
}

extension ProgramDownload {
    /// The folder of Cloudflare's latest release.
    fileprivate static let latestCloudflared = "https://github.com/cloudflare/cloudflared/releases/latest/download"

    /// Returns cloudflared for `processor`, after checking that it is a program for it.
    fileprivate func cloudflared(for processor: Processor) async throws(FileEditError) -> [UInt8] {
        try await file("cloudflared-linux-\(processor.rawValue)", limit: ConnectorPackage.maxProgramSize) {
            Processor(elfHeader: $0) == processor ? nil : "it isn't a Linux program for \(processor.rawValue)"
        }
    }
}
