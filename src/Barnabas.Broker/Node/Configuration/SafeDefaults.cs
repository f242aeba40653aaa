using Barnabas.Broker.Configuration.Definitions;
using Barnabas.Storage.Directories;

namespace Barnabas.Broker.Configuration;

/// <summary>Replaces two defaults of Apache Kafka: an open port on every interface, and data in a directory that the system empties. Stateless.</summary>
internal static class SafeDefaults
{
    /// <summary>The name of a node's default directory among the user's data.</summary>
    public const string DirectoryName = "barnabas";

    /// <summary>ZooKeeper mode cannot open the data of KRaft mode, so it has a directory of its own.</summary>
    private const string NameInZooKeeperMode = "barnabas-zookeeper-mode";

    /// <summary>Returns the settings to add to those of the user.</summary>
    /// <exception cref="ConfigurationException">The node has no place for its data.</exception>
    public static Dictionary<string, string> For(BrokerConfiguration node, DefaultDirectories directories)
    {
        Dictionary<string, string> added = [];
        if (node.IsSingleNode && !node.IsSet(ListenersConfigs.Listeners) && !node.IsSet(ListenersConfigs.AdvertisedListeners))
        {
            added.Add(ListenersConfigs.Listeners.Name, "PLAINTEXT://localhost:9092");
        }

        if (!node.IsSet(LogsConfigs.LogDirs) && !node.IsSet(LogsConfigs.LogDir))
        {
            added.Add(LogsConfigs.LogDirs.Name, DirectoryOf(node, directories) ?? throw new ConfigurationException(
                $"This user has no home directory for the data: name a directory in {LogsConfigs.LogDirs}."));
        }

        return added;
    }

    /// <summary>A broker that has migrated from ZooKeeper mode keeps its directory. Such a broker is never a controller.</summary>
    private static string? DirectoryOf(BrokerConfiguration node, DefaultDirectories directories) =>
        directories.UsedInTemporary("kafka-logs")
        ?? (node.IsController ? null : directories.UsedInUser(NameInZooKeeperMode))
        ?? directories.InUser(node.ZooKeeper.IsMode ? NameInZooKeeperMode : DirectoryName);
}
