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

        if (!NamesDirectory(node) && UsedDirectories(node, directories) is { Length: <= 1 } used)
        {
            string? directory = used.FirstOrDefault() ?? directories.InUser(NameOf(node));
            added.Add(LogsConfigs.LogDirs.Name, directory ?? throw new ConfigurationException(
                $"This user has no home directory for the data: name a directory in {LogsConfigs.LogDirs}."));
        }

        return added;
    }

    /// <summary>Stops a node for which <see cref="For"/> could not choose a directory. A guess could hide the node's records.</summary>
    /// <exception cref="ConfigurationException">Two default directories have data.</exception>
    public static void RequireDirectory(BrokerConfiguration node, DefaultDirectories directories)
    {
        if (!NamesDirectory(node) && UsedDirectories(node, directories) is [var one, var other])
        {
            throw new ConfigurationException($"Both {one} and {other} have data: name this node's directory in {LogsConfigs.LogDirs}.");
        }
    }

    private static bool NamesDirectory(BrokerConfiguration node) => node.IsSet(LogsConfigs.LogDirs) || node.IsSet(LogsConfigs.LogDir);

    private static string NameOf(BrokerConfiguration node) => node.ZooKeeper.IsMode ? NameInZooKeeperMode : DirectoryName;

    /// <summary>A broker that has migrated from ZooKeeper mode keeps its directory. Such a broker is never a controller.</summary>
    private static string[] UsedDirectories(BrokerConfiguration node, DefaultDirectories directories)
    {
        string? ofUser = (node.IsController ? null : directories.UsedInUser(NameInZooKeeperMode)) ?? directories.UsedInUser(NameOf(node));
        return [.. new[] { directories.UsedInTemporary("kafka-logs"), ofUser }.OfType<string>()];
    }
}
