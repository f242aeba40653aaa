using System.Text;
using Barnabas.Broker.Configuration.Definitions;
using Barnabas.Network.Security;
using Barnabas.Storage.Directories;

namespace Barnabas.Broker.Configuration;

/// <summary>
/// Finds log directories that Apache Kafka created under a misspelt name. Kafka reads property files as ISO-8859-1, so <c>log.dirs=/srv/datä</c> in a file
/// saved as UTF-8 created the directory <c>/srv/datÃ¤</c>. A broker that reads the name correctly would start with an empty directory. Stateless.
/// </summary>
internal static class MisspeltDirectories
{
    /// <exception cref="ConfigurationException">A log directory exists only under its misspelt name, or would be created under one.</exception>
    public static void Refuse(BrokerConfiguration configuration)
    {
        foreach (string directory in configuration.LogDirs.Append(configuration.MetadataLogDir))
        {
            string key = configuration.LogDirs.Contains(directory) ? LogsConfigs.LogDirs.Name : QuorumConfigs.MetadataLogDir.Name;
            if (TypedSettings.ErrorOfDirectory(key, directory) is { } error)
            {
                throw new ConfigurationException(error);
            }

            string misspelt = Encoding.Latin1.GetString(Encoding.UTF8.GetBytes(directory));
            if (misspelt != directory && Directory.Exists(misspelt) && !File.Exists(Path.Combine(directory, MetaProperties.FileName)))
            {
                throw new ConfigurationException(
                    $"The log directory {directory} has no data, but {misspelt} exists. Apache Kafka reads property files as ISO-8859-1, and so created the directory under that name. " +
                    $"Rename it to {directory}, or configure its current name: {Escaped(misspelt)}");
            }
        }
    }

    /// <summary>Escapes a path so that both brokers read the same name from a property file.</summary>
    private static string Escaped(string path) => string.Concat(path.Select(static character => character > '~' ? $"\\u{(int)character:x4}" : character.ToString()));
}
