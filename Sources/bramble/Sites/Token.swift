import ArgumentParser
import ClusterState
import ControlAPI
import Glibc
import OperatorTools
import Settings

struct Token: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "token",
        abstract: "Let programs publish your site, or use the dashboard's API.",
        discussion: """
            A token is a password for one program or computer. Without a scope, whoever has it can replace your sites, \
            and can do nothing else. That works from anywhere over HTTPS, and from your own network over HTTP.

            Exit status: 0 when it's done, 1 if it can't be, 2 if the daemon on this machine can't be reached.

            EXAMPLES
              bramble token new --name laptop
              bramble token list
              bramble token revoke laptop
            """,
        subcommands: [New.self, List.self, Revoke.self])

    struct New: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "new",
            abstract: "Make a token, and print it once.",
            discussion: """
                It's valid on every node. Only the token itself goes to the standard output, so scripts can take it from \
                there.

                SCOPES
                  sites      publish every site at /.bramble/api (the default)
                  site       publish the main site
                  site:HOST  publish one host's site
                  app:NAME   publish one app, in the dashboard's API
                  read       read the statistics in the dashboard's API
                  admin      do everything in the dashboard's API; only root may make one

                EXAMPLES
                  bramble token new --name laptop
                  TOKEN=$(bramble token new --name build)
                  bramble token new --name blog --scope site:blog.example.org
                """)

        @Option(name: .long, help: "What it's for, so that you can find it again: a computer or a program.")
        var name: String

        @Option(name: .long, help: "What it may do. Default: sites.", transform: Self.parseScope)
        var scope: TokenScope?

        @Flag(name: .long, help: "Print the result as JSON, on one line.")
        var json = false

        @OptionGroup var options: DaemonOptions

        private struct CreatedToken: Encodable {
            let name: String
            let token: String
            let scope: String
        }

        private static func parseScope(_ text: String) throws -> TokenScope {
            guard let scope = TokenScope(Pasted.scope(text)) else {
                throw ValidationError("Write \(TokenScope.syntax).")
            }
            return scope
        }

        private static func ability(_ scope: TokenScope) -> String {
            switch scope {
            case .sites, .site(nil): "replace your site"
            case .site(let host?): "replace the site of \(host)"
            case .app(let name): "replace the app \(name), and so run programs on your nodes"
            case .read: "read the statistics"
            case .admin: "do everything, like root on a node"
            }
        }

        func run() throws {
            let (secret, scope) = (TokenSecret(), scope ?? .sites)
            let reply = try options.send(AddToken(name: name, digest: secret.digest, scope: scope))
            let created = CreatedToken(name: name, token: secret.text, scope: scope.description)
            if json { return Output.writeLine(try JSONCoding.string(created)) }
            Output.writeLine(secret.text)
            if let message = reply.message { Output.writeDiagnostic("bramble: \(message)") }
            Output.writeDiagnostic(
                "Keep this token: it isn't shown again. Whoever has it can \(Self.ability(scope)). To take that "
                    + "back, run `bramble token revoke \(ShellWord.quoted(name))`.")
        }
    }

    struct List: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "list",
            abstract: "List the tokens by name, with their scopes.")

        @Flag(name: .long, help: "Print the list as JSON, on one line.")
        var json = false

        @OptionGroup var options: DaemonOptions

        func run() throws {
            let tokens = try options.send(ListTokens()).tokens
            if json { return Output.writeLine(try JSONCoding.string(tokens)) }
            Output.write(TokenTable(tokens, terminal: .detect(descriptor: STDOUT_FILENO)).text)
        }
    }

    struct Revoke: ParsableCommand {
        static let configuration = CommandConfiguration(
            commandName: "revoke",
            abstract: "Make a token invalid, on every node.",
            discussion: """
                EXAMPLES
                  bramble token revoke laptop
                """)

        @Argument(help: "The token's name. `bramble token list` shows it.")
        var name: String

        @Flag(name: .long, help: "Print the result as JSON, on one line.")
        var json = false

        @OptionGroup var options: DaemonOptions

        func run() throws {
            try options.execute(RevokeToken(name: name), json: json, defaultMessage: "revoked")
        }
    }
}
