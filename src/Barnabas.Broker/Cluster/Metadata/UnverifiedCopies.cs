using System.Collections.Immutable;
using System.Text.Json;
using Barnabas.Broker.Checks;
using Barnabas.Broker.Configuration;
using Barnabas.Metadata.Status;
using Barnabas.Raft;
using Barnabas.Raft.Log;
using Barnabas.Storage.Disk;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Metadata;

/// <summary>
/// The copies of the metadata that this node kept when it followed an unverified leader. Each copy is a problem of the node, and
/// holds its topics, until the operator deletes the copy. Thread-safe.
/// </summary>
internal sealed partial class UnverifiedCopies(IDisk disk, string logDirectory, CurrentConfiguration current, ILogger logger)
{
    private const int ShownDifferences = 5;

    private readonly Lock _gate = new();

    private volatile ImmutableSortedDictionary<string, UnverifiedChanges> _copies =
        ImmutableSortedDictionary.Create<string, UnverifiedChanges>(StringComparer.Ordinal);

    /// <summary>Reads the new copies. Call it before the metadata that has replaced them is published.</summary>
    /// <exception cref="RaftStorageException">A file is damaged.</exception>
    public void Load()
    {
        lock (_gate)
        {
            foreach (string copy in MetadataStrays.In(disk, logDirectory).Except(_copies.Keys))
            {
                if (disk.Files(copy).Contains(MetadataStrays.Findings))
                {
                    UnverifiedChanges changes = Read(Path.Combine(copy, MetadataStrays.Findings));
                    Use(_copies.Add(copy, changes));
                    LogKept(logger, copy, Summary(changes));
                }
            }
        }
    }

    /// <summary>Ends the holds of the copies that the operator has deleted.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    public void ReleaseDeleted()
    {
        if (_copies.IsEmpty)
        {
            return;
        }

        lock (_gate)
        {
            HashSet<string> present = [.. disk.Directories(logDirectory).Select(name => Path.Combine(logDirectory, name))];
            string log = MetadataLog.PathIn(logDirectory);

            // A copy has not been deleted if the volume is unmounted, or if the copy has taken the place of the log.
            if (present.Contains(log) && !disk.Files(log).Contains(MetadataStrays.Findings))
            {
                foreach (string copy in _copies.Keys.Except(present))
                {
                    Use(_copies.Remove(copy));
                    LogReleased(logger, copy);
                }
            }
        }
    }

    public void Report(Inspection inspection)
    {
        foreach ((string copy, UnverifiedChanges changes) in _copies)
        {
            Problem problem = ProblemKind.MetadataUnverified.Of(
                $"Node {inspection.NodeId} cannot verify that some changes of the metadata were intended. Its earlier metadata is in {copy}.",
                "If most controllers have lost their disks or were restored from older copies, stop all nodes, and follow "
                + "docs/operate/lost-majority.md. Otherwise delete that directory. The node then applies any shorter retention.");
            inspection.Report(problem with
            {
                Nodes = [inspection.NodeId],
                Partitions = [.. changes.HeldTopics.Select(static topic => new PartitionName(topic.Name))],
                Details = [$"The changes: {Summary(changes)}"],
            });
        }
    }

    private static string Summary(UnverifiedChanges changes)
    {
        string shown = string.Join("; ", changes.Differences.Take(ShownDifferences));
        int others = changes.Differences.Length - ShownDifferences;
        return others > 0 ? $"{shown}; and {others} more in the copy's {MetadataStrays.Findings}" : shown;
    }

    private void Use(ImmutableSortedDictionary<string, UnverifiedChanges> copies)
    {
        current.HeldTopics = new HeldTopics([.. copies.Values.SelectMany(static changes => changes.HeldTopics)]);
        _copies = copies;
    }

    private UnverifiedChanges Read(string path)
    {
        try
        {
            return UnverifiedChanges.Parse(disk.ReadText(path));
        }
        catch (JsonException damage)
        {
            throw new RaftStorageException(
                $"{path} is damaged, so this node does not know which topics to protect. Either delete that directory or go back to "
                + $"the metadata in it, as docs/operate/lost-majority.md describes. {damage.Message}",
                damage);
        }
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "While {Copy} exists, this node keeps its records in spite of these unverified changes: {Changes}. "
            + "See docs/operate/lost-majority.md")]
    private static partial void LogKept(ILogger logger, string copy, string changes);

    [LoggerMessage(Level = LogLevel.Information, Message = "{Copy} was deleted, so this node now applies the unverified changes in full")]
    private static partial void LogReleased(ILogger logger, string copy);
}
