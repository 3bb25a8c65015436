package import ArgumentParser
package import ControlAPI
package import Settings
package import Wire

/// The `--config` option: the path of the configuration file.
package struct ConfigurationOption: ParsableArguments {
    @Option(
        name: .long,
        help: .init(
            "The settings file. Default: \(ConfigurationFile.defaultPaths.joined(separator: ", else ")).",
            valueName: "file"))
    package var config: String?

    package init() {}

    package var file: ConfigurationFile { ConfigurationFile(config) }
}

/// The `--site` option: the host whose site a command applies to.
package struct SiteOption: ParsableArguments {
    @Option(
        name: .long,
        help: .init(
            "The host whose own site is meant, such as blog.example.org. Default: the main site.", valueName: "host"),
        transform: HostName.parse)
    package var site: HostName?

    package init() {}
}

extension HostName {
    /// Parses a host name from the command line.
    package static func parse(_ text: String) throws -> HostName {
        guard let host = HostName(Pasted.host(text)) else {
            throw ValidationError(
                "Write the name of a host, such as blog.example.org, without a path or a port.")
        }
        return host
    }
}

/// The options that locate the daemon's control socket.
package struct DaemonOptions: ParsableArguments {
    @OptionGroup package var configuration: ConfigurationOption

    @Option(
        name: .long, help: .init("The daemon's control socket, if it isn't the one in the settings.", valueName: "path")
    )
    package var socket: String?

    package init() {}

    /// A client for the socket at ``controlPath``.
    package var client: ControlClient { ControlClient(path: controlPath) }

    /// The control socket's path: from `--socket`, else from the configuration (even an invalid one), else the default.
    package var controlPath: String {
        if let socket { return socket }
        let loadResult = configuration.file.read()
        if loadResult.isControlSocketUnknown, configuration.file.path != nil {
            for problem in loadResult.problems { Output.writeDiagnostic("bramble: \(problem)") }
            Output.writeDiagnostic(
                "bramble: trying the daemon at the usual place, \(loadResult.controlSocket). Use --socket for another one."
            )
        }
        return loadResult.controlSocket
    }

    /// Sends a request and prints the reply, or `defaultMessage` if the reply has no message. `isQuiet` prints nothing.
    package func execute(
        _ request: some ControlOperation<ControlReply>, json: Bool, defaultMessage: String, isQuiet: Bool = false,
        timeout: Duration? = nil
    ) throws {
        let reply = try send(request, timeout: timeout)
        if isQuiet { return }
        json ? Output.writeLine(try JSONCoding.string(reply)) : Output.writeMessage(reply.message ?? defaultMessage)
    }

    /// Sends a request. The command exits with 1 if it is rejected, and with 2 if the daemon can't be reached.
    package func send<Request: ControlOperation>(_ request: Request, timeout: Duration? = nil) throws -> Request.Output
    {
        do throws(ControlClient.Failure) {
            return try (timeout.map { ControlClient(path: controlPath, timeout: $0) } ?? client).send(request)
        } catch {
            if case .rejected = error, "\(error)".hasPrefix("unknown command") {
                Output.writeDiagnostic(
                    "bramble: the running Bramble is older than this command. Run `sudo systemctl restart bramble`.")
                throw ExitCode(1)
            }
            throw error.report()
        }
    }

    /// Sends a request, and returns a part of the output. The command exits with 2 if that is missing.
    package func send<Request: ControlOperation, Value>(
        _ request: Request, for part: KeyPath<Request.Output, Value?>, timeout: Duration?
    ) throws -> Value {
        if let value = try send(request, timeout: timeout)[keyPath: part] { return value }
        throw ControlClient.Failure.malformedResponse(path: controlPath).report()
    }

    /// The node's configured site folder.
    package func siteFolder() throws -> String {
        let file = configuration.file.read()
        guard let own = file.configuration else {
            throw Self.report(file, advice: " Write the path of your site's folder.")
        }
        return own.site.directory
    }

    /// The cluster's settings for sites that are pushed with git.
    package func gitSettings() throws -> Configuration.Git {
        let file = configuration.file.read()
        guard let settings = EffectiveSettings(file, name: configuration.file.path, socket: socket) else {
            throw Self.report(file)
        }
        return settings.configuration.git
    }

    /// Prints the problems of an invalid file, and returns an error that ends with `advice`.
    private static func report(_ file: Configuration.LoadResult, advice: String = "") -> ValidationError {
        for problem in file.problems { Output.writeDiagnostic("bramble: \(problem)") }
        return ValidationError("The settings can't be read.\(advice)")
    }

    package func validate() throws {
        if socket != nil && configuration.config != nil {
            throw ValidationError("Use --config or --socket, not both.")
        }
    }
}
