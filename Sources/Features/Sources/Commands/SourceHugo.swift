internal import ArgumentParser
internal import Deploying
internal import LinuxPlatform
internal import OperatorTools
internal import Publishing
internal import Settings

struct SourceHugo: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "hugo",
        abstract: "Download a version of Hugo, and give it to all nodes.",
        discussion: """
            A build does this by itself for its hugo_version. You only need it if the nodes can't reach GitHub.

            EXAMPLES
              bramble source hugo 0.150.0 --from http://192.168.1.20:8000
            """)

    @Argument(help: "The version, such as 0.150.0.")
    var number: String

    @Option(name: .long, help: .init("The folder with the release's archives and checksums.", valueName: "url"))
    var from: String?

    @OptionGroup var daemon: DaemonOptions

    func run() async throws {
        guard let version = HugoVersion(number), let host = AppSite.host(ofHugo: "\(version)") else {
            throw ValidationError("Write a version of Hugo, such as 0.150.0.")
        }
        let download = ProgramDownload(from: from ?? "\(HugoVersion.releases)/download/v\(version)")
        let folder = try TemporaryFolder(forProcess: "bramble-download")
        defer { folder.remove() }
        do throws(FileEditError) {
            try await ProgramDistribution.download("Hugo") { processor throws(FileEditError) in
                try await download.saveHugo(version, for: processor, in: folder.path)
            }
        } catch {
            throw Output.report(FileEditError("\(error) Check the version and the Internet connection."))
        }
        try ProgramDistribution.publish(folder.path, as: host, origin: "Hugo \(version)", daemon)
        Output.writeMessage("The cluster has Hugo \(version).")
    }
}
