using Barnabas.Broker.Configuration;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Cli.Storage;

/// <summary>Reads a node's configuration exactly as starting the node would. Stateless.</summary>
internal static class NodeConfiguration
{
    /// <exception cref="ToolException">The file cannot be read, or the node would refuse to start with it.</exception>
    public static BrokerConfiguration Load(string path)
    {
        try
        {
            return BrokerConfiguration.Load(path);
        }
        catch (Exception e) when (e is ConfigurationException or IOException or UnauthorizedAccessException)
        {
            throw new ToolException(OutputLines.Of($"--config: {path} cannot be used: {e.Message}"), e);
        }
    }

    /// <summary>All log directories in order, including the metadata directory.</summary>
    public static string[] DirectoriesOf(BrokerConfiguration configuration) =>
        [.. configuration.LogDirs.Append(configuration.MetadataLogDir).Distinct().Order(StringComparer.Ordinal)];
}
