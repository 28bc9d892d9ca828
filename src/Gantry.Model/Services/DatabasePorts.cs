namespace Gantry.Model.Services;

/// <summary>The TCP ports on which common databases listen by default.</summary>
public static class DatabasePorts
{
    private static readonly Dictionary<int, string> Databases = new()
    {
        [1433] = "SQL Server",
        [3306] = "MySQL",
        [5432] = "PostgreSQL",
        [5984] = "CouchDB",
        [6379] = "Redis",
        [9042] = "Cassandra",
        [9200] = "Elasticsearch",
        [11211] = "Memcached",
        [27017] = "MongoDB",
    };

    /// <returns>The name of the database; null for any other port.</returns>
    public static string? FindName(int port) => Databases.GetValueOrDefault(port);
}
