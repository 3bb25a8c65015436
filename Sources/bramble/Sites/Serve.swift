import ArgumentParser
import BrambleDaemon
import OperatorTools

struct Serve: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "serve",
        abstract: "Serve a folder on this machine, to look at a site before you publish it.",
        discussion: """
            Needs no cluster and no settings. You see the site as your nodes would serve it, with its _redirects, \
            _headers and pages for errors. When you change a file, you see the change as soon as you reload the page. \
            Ctrl-C ends it.

            EXAMPLES
              bramble serve public
              bramble serve --port 3000 public
              bramble serve --address 0.0.0.0 --https public
            """)

    @Argument(help: "The site's folder.")
    var folder: String

    @Option(
        name: .long,
        help: "The port. Default: \(FolderServer.defaultPort), or the next one that is free.")
    var port: UInt16?

    @Option(name: .long, help: "The address to listen on. 0.0.0.0 lets others on your network see the site.")
    var address = "127.0.0.1"

    @Flag(name: .long, help: "Serve it over HTTPS, too. Browsers warn you about the certificate.")
    var https = false

    @Option(name: .long, help: "The page that answers where there is no file, for single-page apps: index.html.")
    var fallback: String?

    @Flag(name: .long, help: "Show what's in folders without a first page.")
    var listings = false

    func validate() throws {
        if port == 0 { throw ValidationError("The port must be from 1 to 65535.") }
    }

    func run() async throws {
        do {
            let server = try FolderServer(
                folder, port: port, address: address, usesHTTPS: https,
                fallback: fallback.map { String($0.drop { $0 == "/" }) },
                hasListings: listings)
            try await server.run { event in
                let problems: [String]
                switch event {
                case .ready(let urls, let currentProblems):
                    Output.writeLine("Serving \(folder) at \(urls.joined(separator: " and ")) (press Ctrl-C to stop)")
                    problems = currentProblems
                case .changed(let currentProblems):
                    if currentProblems.isEmpty { Output.writeLine("The problems are gone.") }
                    problems = currentProblems
                }
                for problem in problems { Output.writeDiagnostic("bramble: \(problem)") }
            }
        } catch {
            throw Output.report(error)
        }
    }
}
