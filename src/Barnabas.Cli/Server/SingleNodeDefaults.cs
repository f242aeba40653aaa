using System.Net;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Lifecycle;
using Barnabas.Network.Serving;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Disk;

namespace Barnabas.Cli.Server;

/// <summary>The defaults of a single broker without a configuration file. Stateless.</summary>
internal static class SingleNodeDefaults
{
    private const string DataDirectory = "log.dirs";
    private const string Listeners = "listeners";
    private const int LocalPort = 9092;

    /// <summary>Makes the node broker and controller unless it uses ZooKeeper.</summary>
    public static void AddTo(Dictionary<string, string> properties)
    {
        bool namesZooKeeper = properties.GetValueOrDefault("zookeeper.connect", "").Length > 0;
        if (namesZooKeeper && !properties.ContainsKey("process.roles") && !HasKRaftData(BrokerConfiguration.Unchecked(properties)))
        {
            return;
        }

        if (!properties.ContainsKey("broker.id"))
        {
            properties.TryAdd("node.id", "1");
        }

        properties.TryAdd("process.roles", "broker,controller");
    }

    /// <summary>Only this machine's programs can connect, because the broker has no authentication.</summary>
    public static void AddLocalListener(Dictionary<string, string> properties) =>
        properties.TryAdd(Listeners, $"PLAINTEXT://localhost:{LocalPort}");

    /// <summary>Keeps the default listener from taking the clients of a Kafka that is already running.</summary>
    /// <param name="overrides">The user's settings. Listeners among them only get the broker's warning.</param>
    /// <param name="ports">The other listeners of this machine.</param>
    /// <exception cref="BrokerStartException">Another process listens on the default port.</exception>
    public static void RefuseSharedPort(IEnumerable<string> overrides, SharedPorts ports)
    {
        Dictionary<string, string> chosen = [];
        PropertiesReader.Override(chosen, overrides);
        if (!chosen.ContainsKey(Listeners) && ports.Find(IPAddress.Loopback, LocalPort) is { } other)
        {
            throw new BrokerStartException(
                $"Another process listens on {other}, and this broker would take over its local clients. Stop that "
                + $"process, or choose another port with --override {Listeners}=PLAINTEXT://localhost:19092.");
        }
    }

    /// <param name="properties">The node's properties.</param>
    /// <param name="directory">The data directory, unless the properties name one.</param>
    public static void AddDataDirectory(Dictionary<string, string> properties, Func<string> directory)
    {
        if (!properties.ContainsKey("log.dir") && !properties.ContainsKey(DataDirectory))
        {
            properties.Add(DataDirectory, directory());
        }
    }

    /// <summary>The default data directory of a user, independent of the working directory: <c>~/.local/share/barnabas</c> on Linux.</summary>
    /// <exception cref="ConfigurationException">The user has no home directory.</exception>
    public static string UserDataDirectory() => DefaultDirectories.OfThisUser.InUser(SafeDefaults.DirectoryName)
        ?? throw new ConfigurationException($"This user has no home directory for the data: name another one with --override {DataDirectory}=DIRECTORY.");

    /// <summary>Early releases ignored <c>zookeeper.connect</c> here. A node that they formatted stays in KRaft mode, and warns about the key.</summary>
    private static bool HasKRaftData(BrokerConfiguration draft) => !draft.ZooKeeper.IsMigrating && draft.LogDirs.Any(IsFormattedForKRaft);

    private static bool IsFormattedForKRaft(string directory)
    {
        try
        {
            return MetaProperties.Read(FileDisk.Instance, directory) is { IsOfZooKeeperMode: false };
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException or InvalidDataException)
        {
            // The broker reports the directory when it opens it. Until then the other directories decide.
            return false;
        }
    }
}
