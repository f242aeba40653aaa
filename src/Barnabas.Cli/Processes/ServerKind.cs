namespace Barnabas.Cli.Processes;

/// <summary>What differs between starting or stopping a broker and a ZooKeeper server. Immutable.</summary>
/// <param name="Command">The executable's command.</param>
/// <param name="Name">For messages.</param>
/// <param name="NoneRuns">The message of Apache Kafka's stop script.</param>
/// <param name="LogName">The file that a daemon writes to, as in Apache Kafka.</param>
/// <param name="Ready">The start of the line that the server prints when it is ready for clients.</param>
internal sealed record ServerKind(string Command, string Name, string NoneRuns, string LogName, string Ready)
{
    public static ServerKind Broker { get; } = new("server", "broker", "No kafka server to stop", "kafkaServer.out", "Barnabas listens on ");

    public static ServerKind ZooKeeper { get; } = new("zookeeper", "ZooKeeper server", "No zookeeper server to stop", "zookeeper.out", "ZooKeeper listens on ");
}
