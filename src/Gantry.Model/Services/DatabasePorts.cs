namespace Gantry.Model.Services;

/// <summary>The TCP ports on which common databases and message brokers listen by default.</summary>
public static class DatabasePorts
{
    private static readonly Dictionary<int, string> Databases = new()
    {
        [1433] = "SQL Server",
        [1521] = "Oracle",
        [1883] = "MQTT",
        [2181] = "ZooKeeper",
        [2379] = "etcd",
        [3306] = "MySQL",
        [4222] = "NATS",
        [5432] = "PostgreSQL",
        [5671] = "AMQP",
        [5672] = "AMQP",
        [5984] = "CouchDB",
        [6379] = "Redis",
        [6432] = "PgBouncer",
        [6650] = "Pulsar",
        [7687] = "Neo4j",
        [9042] = "Cassandra",
        [9092] = "Kafka",
        [9200] = "Elasticsearch",
        [11211] = "Memcached",
        [15672] = "RabbitMQ",
        [26257] = "CockroachDB",
        [26379] = "Redis Sentinel",
        [27017] = "MongoDB",
        [29092] = "Kafka",
        [33060] = "MySQL",
        [61616] = "ActiveMQ",
    };

    /// <returns>The name of the program or its protocol; null for any other port.</returns>
    public static string? FindName(int port) => Databases.GetValueOrDefault(port);
}
