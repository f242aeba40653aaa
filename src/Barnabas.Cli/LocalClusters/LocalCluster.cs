using System.Globalization;
using Barnabas.Protocol.Wire;
using Barnabas.Raft.Quorum;
using Barnabas.Storage.Disk;
using Barnabas.Tools.Running;

namespace Barnabas.Cli.LocalClusters;

/// <summary>A cluster whose nodes all run on this machine, each in a directory <c>node-N</c> under the cluster's directory. Immutable.</summary>
/// <param name="DirectoryPath">The cluster's directory, as the user named it.</param>
/// <param name="Nodes">Sorted by id.</param>
internal sealed record LocalCluster(string DirectoryPath, IReadOnlyList<LocalNode> Nodes)
{
    private const string NodePrefix = "node-";

    public IReadOnlyList<LocalNode> Running => [.. Nodes.Where(static node => node.Process.Id is not null)];

    /// <summary>How many nodes must be running for the cluster to have a controller.</summary>
    public int Majority => (Nodes.Count / 2) + 1;

    /// <summary>The cluster in a directory, or null if the directory is empty or does not exist.</summary>
    /// <exception cref="ToolException">The directory has other files.</exception>
    public static LocalCluster? Find(string directory)
    {
        if (File.Exists(directory))
        {
            throw new ToolException($"{directory} is a file, and not the directory of a cluster.");
        }

        string[] entries = Directory.Exists(directory) ? [.. Directory.EnumerateFileSystemEntries(Path.GetFullPath(directory)).Order(StringComparer.Ordinal)] : [];
        LocalNode[] nodes = [.. entries.Where(IsNode).Select(static entry => new LocalNode(entry)).OrderBy(static node => node.Id)];
        if (nodes.Length > 0)
        {
            return nodes.FirstOrDefault(static node => Path.GetDirectoryName(node.DataDirectory) != node.DirectoryPath) is not { } elsewhere
                ? new(directory, nodes)
                : throw new ToolException($"{elsewhere.DirectoryPath} has its data in {elsewhere.DataDirectory}: was the cluster moved? Correct log.dirs in the server.properties of its nodes.");
        }

        return entries.Length == 0
            ? null
            : throw new ToolException($"{directory} is not the directory of a cluster that 'barnabas cluster start' made: it has {Path.GetFileName(entries[0])}. Name another one with --directory.");
    }

    /// <summary>Writes the configuration of a new cluster. Nothing runs yet.</summary>
    /// <exception cref="ToolException">The directory cannot be written.</exception>
    public static LocalCluster Create(string directory, int nodes, int firstPort)
    {
        try
        {
            foreach (int id in Enumerable.Range(1, nodes))
            {
                string own = Directory.CreateDirectory(Path.Combine(Path.GetFullPath(directory), string.Create(CultureInfo.InvariantCulture, $"{NodePrefix}{id}"))).FullName;
                File.WriteAllText(LocalNode.ConfigurationFileOf(own), ClusterFiles.Configuration(id, nodes, firstPort, Path.Combine(own, "data")));
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new ToolException($"{directory} cannot be written: {e.Message} Choose another directory with --directory.", e);
        }

        return Find(directory)!;
    }

    /// <summary>The node with this id.</summary>
    /// <exception cref="ToolException">There is no such node.</exception>
    public LocalNode Node(int id) => Nodes.FirstOrDefault(node => node.Id == id) ?? throw new ToolException($"There is no node {id}: the nodes of {DirectoryPath} are {string.Join(", ", Nodes.Select(static node => node.Id))}.");

    /// <summary>Formats the nodes that have no data, for the cluster that the others belong to.</summary>
    /// <exception cref="ToolException">The data belongs to several clusters.</exception>
    public void FormatNew(ToolContext context)
    {
        string[] ids = [.. Nodes.Select(static node => node.ClusterId).OfType<string>().Distinct()];
        if (ids.Length > 1)
        {
            throw new ToolException(
                $"The nodes of {DirectoryPath} have data of different clusters: "
                    + $"{string.Join(", ", Nodes.Where(static node => node.ClusterId is not null).Select(static node => $"node {node.Id} of {node.ClusterId}"))}. Put each node's own data directory back, or delete the cluster.");
        }

        string clusterId = ids.FirstOrDefault() ?? KafkaUuid.ToText(KafkaUuid.Create(context.Random));
        LocalNode[] empty = [.. Nodes.Where(static node => node.ClusterId is null)];
        bool couldFoundAnother = empty.Length >= Majority
            && Nodes.Any(static node => QuorumDirectory.Read(FileDisk.Instance, node.DataDirectory) is { HasRecords: true });
        foreach (var node in empty)
        {
            if (couldFoundAnother)
            {
                ReplacementMark.Write(FileDisk.Instance, node.DataDirectory);
            }

            ClusterFiles.Format(node.DataDirectory, node.Id, clusterId, context);
        }
    }

    /// <summary>Deletes the directories of the nodes, and that of the cluster if nothing else is in it.</summary>
    public void Delete()
    {
        foreach (var node in Nodes)
        {
            Directory.Delete(node.DirectoryPath, recursive: true);
        }

        if (!Directory.EnumerateFileSystemEntries(DirectoryPath).Any())
        {
            Directory.Delete(DirectoryPath);
        }
    }

    private static bool IsNode(string path) => Path.GetFileName(path).StartsWith(NodePrefix, StringComparison.Ordinal) && File.Exists(LocalNode.ConfigurationFileOf(path));
}
