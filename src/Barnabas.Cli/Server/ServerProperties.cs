using Barnabas.Broker.Configuration;
using Barnabas.WebConsole.Serving;

namespace Barnabas.Cli.Server;

/// <summary>
/// The properties that a broker starts with: those of its file, or defaults for a single node; over them, in a container, environment variables; over all,
/// <c>--override</c>. Stateless.
/// </summary>
internal static class ServerProperties
{
    /// <summary>Where the user of a container mounts a configuration file, and where the data goes if nothing else is said: as in Apache Kafka's image.</summary>
    private const string MountedFile = "/mnt/shared/config/server.properties", ContainerDataDirectory = "/var/lib/kafka/data";

    /// <param name="file">The configuration file; null if none was named.</param>
    /// <param name="overrides"><c>key=value</c>.</param>
    /// <param name="environment">The variables of a container, which count as well; null outside of one.</param>
    /// <exception cref="ConfigurationException">The file cannot be read, or an override has no key.</exception>
    public static Dictionary<string, string> Read(string? file, IEnumerable<string> overrides, IReadOnlyDictionary<string, string>? environment)
    {
        if (environment is not null && file is null && File.Exists(MountedFile))
        {
            file = MountedFile;
        }

        Dictionary<string, string> properties = file is null ? new(StringComparer.Ordinal) : PropertiesReader.ReadFile(file);
        foreach (var (key, value) in environment is null ? [] : ContainerEnvironment.Properties(environment))
        {
            properties[key] = value;
        }

        PropertiesReader.Override(properties, overrides);
        if (environment is not null)
        {
            AddContainerDefaults(properties, isWithoutFile: file is null);
        }
        else if (file is null)
        {
            SingleNodeDefaults.AddTo(properties);
            SingleNodeDefaults.AddLocalListener(properties);
            properties.TryAdd(HttpAddress.Key, HttpService.Automatic);
            SingleNodeDefaults.AddDataDirectory(properties, SingleNodeDefaults.UserDataDirectory);
        }

        return properties;
    }

    private static void AddContainerDefaults(Dictionary<string, string> properties, bool isWithoutFile)
    {
        SingleNodeDefaults.AddDataDirectory(properties, static () => ContainerDataDirectory);
        if (!isWithoutFile)
        {
            return;
        }

        SingleNodeDefaults.AddTo(properties);
        // Clients reach the published port from outside, by this machine's name.
        if (properties.TryAdd("listeners", "PLAINTEXT://:9092"))
        {
            properties.TryAdd("advertised.listeners", "PLAINTEXT://localhost:9092");
        }
    }
}
