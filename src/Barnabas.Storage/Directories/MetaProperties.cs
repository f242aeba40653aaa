using System.Globalization;
using Barnabas.Protocol.Wire;
using Barnabas.Storage.Disk;

namespace Barnabas.Storage.Directories;

/// <summary><c>meta.properties</c>: which cluster and node a log directory belongs to, and its own id. Immutable.</summary>
/// <param name="ClusterId">The cluster's id.</param>
/// <param name="NodeId">The broker's or controller's id.</param>
/// <param name="DirectoryId">The directory's own id (KIP-858), or null if it was formatted before such ids existed.</param>
internal sealed record MetaProperties(string ClusterId, int NodeId, Guid? DirectoryId)
{
    public const string FileName = "meta.properties";
    public const string VersionKey = "version";

    /// <summary>
    /// Whether the file has version 0, which a broker in ZooKeeper mode writes and needs. A migration keeps it, so that the broker can be rolled back.
    /// </summary>
    internal bool IsOfZooKeeperMode { get; init; }

    /// <summary>The key of <see cref="NodeId"/> in the file.</summary>
    internal string NodeKey => IsOfZooKeeperMode ? "broker.id" : "node.id";

    internal string Version => IsOfZooKeeperMode ? "0" : "1";

    /// <summary>Reads the file of a directory. Returns null if the directory is not formatted.</summary>
    /// <exception cref="InvalidDataException">The file has another version, or a required property is missing or malformed.</exception>
    public static MetaProperties? Read(IDisk disk, string directory)
    {
        string path = Path.Combine(directory, FileName);
        if (!disk.FileExists(path))
        {
            return null;
        }

        Dictionary<string, string> properties = PropertiesFile.Read(disk, path);
        string version = JournalGuard.Unguarded(properties.GetValueOrDefault(VersionKey, ""));
        if (version is not ("0" or "1"))
        {
            throw new InvalidDataException($"{path} has version '{version}'; only 0 and 1 are supported.");
        }

        string nodeKey = version == "0" ? "broker.id" : "node.id";
        if (!properties.TryGetValue("cluster.id", out string? clusterId)
            || !int.TryParse(properties.GetValueOrDefault(nodeKey), NumberStyles.None, CultureInfo.InvariantCulture, out int nodeId))
        {
            throw new InvalidDataException($"{path} has no cluster.id or no valid {nodeKey}.");
        }

        Guid? directoryId = null;
        if (properties.TryGetValue("directory.id", out string? text))
        {
            directoryId = KafkaUuid.TryParse(text, out Guid id) ? id : throw new InvalidDataException($"{path}: directory.id '{text}' is not a UUID.");
        }

        return new MetaProperties(clusterId, nodeId, directoryId) { IsOfZooKeeperMode = version == "0" };
    }

    /// <summary>
    /// Writes the file of a directory. The directory's <see cref="JournalGuard"/> stays as it is. If the file was lost
    /// beside a journal, the guard is raised again.
    /// </summary>
    public void Write(IDisk disk, string directory)
    {
        string path = Path.Combine(directory, FileName);
        bool isGuarded = disk.FileExists(path) ? JournalGuard.IsRaised(disk, directory) : JournalRemains.HasFiles(disk, directory);
        var properties = new Dictionary<string, string>
        {
            [VersionKey] = isGuarded ? Version + JournalGuard.Suffix : Version,
            ["cluster.id"] = ClusterId,
            [NodeKey] = NodeId.ToString(CultureInfo.InvariantCulture),
        };
        if (DirectoryId is { } id)
        {
            properties["directory.id"] = KafkaUuid.ToText(id);
        }

        PropertiesFile.Write(disk, path, properties);
    }
}
