/// An app's database and its role, which have the same name.
struct AppDatabase {
    /// The prefix keeps an app from getting one of PostgreSQL's or Patroni's names. App names have no underscore.
    let name: String

    /// - Parameter app: A valid name of an app, so that it needs no quoting.
    init(of app: String) { name = "app_" + app.replacing("-", with: "_") }

    /// The query for the size of each app's database. Its rows are `APP|BYTES`.
    static let sizesQuery =
        "SELECT replace(substr(datname, 5), '_', '-'), pg_database_size(oid) FROM pg_database WHERE datname LIKE 'app\\_%';\n"

    static func sizes(in rows: [String]) -> [String: UInt64] {
        let pairs = rows.map { $0.split(separator: "|") }.compactMap { row in
            row.last.flatMap { UInt64($0) }.map { (String(row[0]), $0) }
        }
        return Dictionary(pairs) { first, _ in first }
    }

    /// Returns psql's commands that make whatever is missing.
    func creation(in plan: DataPlan) -> String {
        """
        SELECT 'CREATE ROLE \(name)' WHERE NOT EXISTS (SELECT FROM pg_roles WHERE rolname = '\(name)') \\gexec
        ALTER ROLE \(name) LOGIN PASSWORD '\(plan.password(of: name))';
        SELECT 'CREATE DATABASE \(name) OWNER \(name)' WHERE NOT EXISTS (SELECT FROM pg_database WHERE datname = '\(name)') \\gexec

        """
    }

    var deletion: String { "DROP DATABASE IF EXISTS \(name) WITH (FORCE);\nDROP ROLE IF EXISTS \(name);\n" }

    /// Returns `DATABASE_URL` and libpq's variables.
    func variables(in plan: DataPlan, host: String = "127.0.0.1", port: UInt16 = EngineAddress.primaryPort) -> [String:
        String]
    {
        let password = plan.password(of: name)
        return [
            "DATABASE_URL": "postgresql://\(name):\(password)@\(host):\(port)/\(name)", "PGHOST": host,
            "PGPORT": "\(port)",
            "PGUSER": name, "PGPASSWORD": password, "PGDATABASE": name,
        ]
    }
}
