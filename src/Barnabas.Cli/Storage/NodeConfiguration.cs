using Barnabas.Broker.Configuration;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Disk;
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

    /// <summary>Keeps the node from starting while a tool works on its metadata.</summary>
    /// <exception cref="ToolException">The node is running, or has no metadata directory.</exception>
    public static IDisposable LockMetadata(BrokerConfiguration configuration)
    {
        string directory = LogDirectory.FullPath(configuration.MetadataLogDir);
        if (!Directory.Exists(directory))
        {
            throw new ToolException($"{directory} does not exist.");
        }

        return FileDisk.Instance.TryLock(Path.Combine(directory, ".lock"))
            ?? throw new ToolException($"Node {configuration.NodeId} is running: {directory} is locked. Stop it first.");
    }

    /// <summary>All log directories in order, including the metadata directory.</summary>
    public static string[] DirectoriesOf(BrokerConfiguration configuration) =>
        [.. configuration.LogDirs.Append(configuration.MetadataLogDir).Distinct().Order(StringComparer.Ordinal)];
}
