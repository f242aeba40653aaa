using Barnabas.Broker.Configuration;
using Barnabas.Network.Serving;
using Barnabas.WebConsole.Serving;

namespace Barnabas.Cli.Server;

/// <summary>
/// The properties that a broker starts with: those of its file, or defaults for a single node. In a container, environment variables override them,
/// and <c>--override</c> overrides everything. Stateless.
/// </summary>
internal static class ServerProperties
{
    /// <summary>Where the user of a container mounts a configuration file, as in Apache Kafka's image.</summary>
    private const string MountedFile = "/mnt/shared/config/server.properties";

    /// <summary>A published port does not lead to the container's localhost.</summary>
    private const string OnAllInterfaces = "PLAINTEXT://:9092";

    /// <param name="file">The configuration file; null if none was named.</param>
    /// <param name="overrides"><c>key=value</c>.</param>
    /// <param name="environment">The container's environment variables; null outside a container.</param>
    /// <param name="root">Comes before the fixed paths of a container.</param>
    /// <exception cref="ConfigurationException">A file cannot be read, an override has no key, or a variable cannot be applied.</exception>
    public static Dictionary<string, string> Read(
        string? file, IReadOnlyCollection<string> overrides, IReadOnlyDictionary<string, string>? environment, string root = "")
    {
        if (environment is not null)
        {
            return OfContainer(file, overrides, ContainerEnvironment.Resolve(environment), root);
        }

        Dictionary<string, string> properties = file is null ? new(StringComparer.Ordinal) : PropertiesReader.ReadFile(file);
        PropertiesReader.Override(properties, overrides);
        if (file is null)
        {
            SingleNodeDefaults.AddLocalListener(properties);
            SingleNodeDefaults.AddDataDirectory(properties, SingleNodeDefaults.UserDataDirectory);
            SingleNodeDefaults.AddTo(properties);
            properties.TryAdd(HttpAddress.Key, HttpService.Automatic);
        }

        return properties;
    }

    /// <summary>Whether a file is mounted where a container reads its settings.</summary>
    public static bool HasMountedFile() => File.Exists(MountedFile) || FileOfBitnami(root: "") is not null;

    private static string? FileOfBitnami(string root) =>
        BitnamiVariables.ConfigDirectories.Select(directory => $"{root}{directory}/server.properties").FirstOrDefault(File.Exists);

    private static Dictionary<string, string> OfContainer(
        string? file, IReadOnlyCollection<string> overrides, Dictionary<string, string> environment, string root)
    {
        file ??= File.Exists(root + MountedFile) ? root + MountedFile : null;
        string? ofBitnami = file is null ? FileOfBitnami(root) : null;
        file ??= ofBitnami;
        Dictionary<string, string> properties = file is null ? new(StringComparer.Ordinal) : PropertiesReader.ReadFile(file);
        foreach (var (key, value) in ContainerEnvironment.Properties(environment))
        {
            properties[key] = value;
        }

        PropertiesReader.Override(properties, overrides);
        var places = new DataPlaces(isContainer: true, root);
        SingleNodeDefaults.AddDataDirectory(properties, places.ChooseDefault);
        if (ofBitnami is not null || environment.ContainsKey("KAFKA_CFG_LOG_DIRS") || environment.ContainsKey("KAFKA_CFG_LOG_DIR"))
        {
            places.RequireEarlierData(BrokerConfiguration.Unchecked(properties).LogDirs);
        }

        if (file is null)
        {
            AddContainerDefaults(properties, environment);
        }
        else
        {
            properties.TryAdd("listeners", OnAllInterfaces);
        }

        // A broker connects to the controller listeners, although it does not open them.
        var draft = BrokerConfiguration.Unchecked(properties);
        SecurityProtocol[] protocols =
            [.. draft.Listeners.Select(static listener => listener.Name).Concat(draft.ControllerListenerNames).Select(name => draft.OfListener(name).Protocol)];
        RefusedVariables.Check(environment, properties, protocols);
        if (protocols.Any(static protocol => protocol is SecurityProtocol.Ssl or SecurityProtocol.SaslSsl))
        {
            SecretFiles.AddTo(properties, environment, root);
            BitnamiTls.AddTo(properties, environment, root);

            // The files may have replaced a value, but the command line has the last word.
            PropertiesReader.Override(properties, overrides);
        }

        return properties;
    }

    private static void AddContainerDefaults(Dictionary<string, string> properties, Dictionary<string, string> environment)
    {
        SingleNodeDefaults.AddTo(properties);
        if (!properties.TryAdd("listeners", OnAllInterfaces))
        {
            return;
        }

        // Bitnami's example relies on Kafka's sample file, which advertises the host's name.
        // Whoever has set the replicas had a working broker at localhost in earlier releases, and keeps it.
        if (environment.ContainsKey("KAFKA_CFG_ZOOKEEPER_CONNECT")
            && BrokerConfiguration.Unchecked(properties).ZooKeeper.IsMode
            && !properties.Keys.Any(SetsInternalReplicas))
        {
            return;
        }

        // Clients reach the published port from outside, by this machine's name.
        properties.TryAdd("advertised.listeners", "PLAINTEXT://localhost:9092");
    }

    private static bool SetsInternalReplicas(string key) => key is "offsets.topic.replication.factor"
        or "transaction.state.log.replication.factor" or "transaction.state.log.min.isr"
        or "share.coordinator.state.topic.replication.factor" or "share.coordinator.state.topic.min.isr";
}
