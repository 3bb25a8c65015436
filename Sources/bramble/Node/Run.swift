import ArgumentParser
import BrambleDaemon
import OperatorTools

struct Run: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "run",
        abstract: "Run a node: join the cluster and serve the site.",
        discussion: """
            SIGTERM and SIGINT stop the node. It hands its floating addresses to another node first. SIGHUP reloads \
            the settings; if they have a mistake, the old ones still apply.

            EXAMPLES
              bramble run
              bramble run --config ./bramble.toml
            """)

    @OptionGroup var options: ConfigurationOption

    func run() async throws {
        do {
            try await Daemon.run(configurationPath: options.config)
        } catch {
            throw Output.report(error)
        }
    }
}
