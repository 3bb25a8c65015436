import ArgumentParser
import ControlAPI
import OperatorTools
import Settings
import Wire

/// Where the configuration is.
struct ConfigurationOption: ParsableArguments {
    @Option(
        name: .long,
        help: .init(
            "The settings file. Default: \(ConfigurationFile.defaultPaths.joined(separator: ", else ")).",
            valueName: "file"))
    var config: String?

    var file: ConfigurationFile { ConfigurationFile(config) }
}

/// Which site is meant.
struct SiteOption: ParsableArguments {
    @Option(
        name: .long,
        help: .init(
            "The host whose own site is meant, such as blog.example.org. Default: the main site.", valueName: "host"),
        transform: HostName.parse)
    var site: HostName?
}

extension HostName {
    /// Reads what a person has written for a host.
    static func parse(_ text: String) throws -> HostName {
        guard let host = HostName(text) else {
            throw ValidationError(
                "Write the name of a host, such as blog.example.org, without http:// and without a port. One with umlauts or "
                    + "accents begins with xn--: your DNS shows how it is written.")
        }
        return host
    }
}

/// How to reach the daemon.
struct DaemonOptions: ParsableArguments {
    @OptionGroup var configuration: ConfigurationOption

    @Option(
        name: .long, help: .init("The daemon's control socket, if it isn't the one in the settings.", valueName: "path")
    )
    var socket: String?

    /// Asks at ``control``.
    var client: ControlClient { ControlClient(path: controlPath) }

    /// The socket that was named, or that the configuration names, be it good or not, or the usual one if it cannot be read.
    var controlPath: String {
        if let socket { return socket }
        let reading = configuration.file.read()
        if reading.isControlSocketUnknown, configuration.file.path != nil {
            for problem in reading.problems { Output.writeDiagnostic("bramble: \(problem)") }
            Output.writeDiagnostic(
                "bramble: trying the daemon at the usual place, \(reading.controlSocket). Use --socket for another one."
            )
        }
        return reading.controlSocket
    }

    /// Has the daemon do something, and prints its answer: `done` if it has no words for it.
    func execute(_ request: ControlRequest, json: Bool, defaultMessage: String, isQuiet: Bool = false) throws {
        let reply = try send(request)
        if isQuiet { return }
        json ? Output.writeLine(try JSONCoding.string(reply)) : Output.writeMessage(reply.message ?? defaultMessage)
    }

    /// The daemon's answer. A refusal ends the command with 1, and a daemon that can't be reached with 2.
    func send(_ request: ControlRequest) throws -> ControlReply {
        do throws(ControlClient.Failure) {
            return try client.send(request)
        } catch {
            if case .rejected = error, "\(error)".hasPrefix("unknown command") {
                Output.writeDiagnostic(
                    "bramble: the running Bramble is older than this command. Run `sudo systemctl restart bramble`.")
                throw ExitCode(1)
            }
            if case .rejected = error { throw Output.report(error) }
            throw Output.report(error, code: 2)
        }
    }

    /// The node's site folder, as the settings name it.
    func siteFolder() throws -> String {
        try loadConfiguration(advice: " Write the path of your site's folder.").site.directory
    }

    /// What the settings file says. Where it's no good, `advice` follows what is wrong in it.
    func loadConfiguration(advice: String = "") throws -> Configuration {
        let reading = configuration.file.read()
        guard let configuration = reading.configuration else {
            for problem in reading.problems { Output.writeDiagnostic("bramble: \(problem)") }
            throw ValidationError("The settings can't be read.\(advice)")
        }
        return configuration
    }

    func validate() throws {
        if socket != nil && configuration.config != nil {
            throw ValidationError("Use --config or --socket, not both.")
        }
    }
}
