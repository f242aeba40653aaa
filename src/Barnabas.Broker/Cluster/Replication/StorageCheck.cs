using Barnabas.Broker.Checks;
using Barnabas.Broker.LogDirs;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Status;
using Barnabas.Storage;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Loading;
using Barnabas.Storage.Management.Moving;
using Barnabas.Storage.Records;

namespace Barnabas.Broker.Replication;

/// <summary>Reports the problems of this node's disks and of the logs on them. Thread-safe.</summary>
/// <param name="storage">The log directories.</param>
/// <param name="unhealthy">Knows the damaged replicas.</param>
/// <param name="metadata">The current metadata.</param>
/// <param name="metadataDirectory">Null if the node has no metadata log.</param>
internal sealed class StorageCheck(StoragePart storage, UnhealthyReplicas unhealthy, Func<MetadataImage> metadata, string? metadataDirectory)
{
    private const string CommittedRecords =
        "Committed records were set aside, because a new leader lacked them. Consumers can no longer read these records.";

    private const string DoubtfulRecords =
        "Records were set aside after an unclean election. They may include committed records that consumers can no longer read.";

    private const string RecordsOfMove =
        "A partition may lack records that it had before a move to a lost disk. They may include committed records.";

    private IDisk Disk => storage.Context.Disk;

    public Task RunAsync(Inspection inspection) => storage.Context.Threads.Run(() =>
    {
        CheckReplicas(inspection);
        var directories = storage.Logs.Directories.ToDictionary(static directory => directory.DirectoryPath);
        foreach (string path in directories.Keys.Union(metadataDirectory is null ? [] : [LogDirectory.FullPath(metadataDirectory)]))
        {
            try
            {
                CheckDisk(inspection, path, directories.GetValueOrDefault(path));
            }
            catch (IOException)
            {
                // The message may name a topic. A disk that has failed goes offline at its next write.
                inspection.Skip($"the disk of {path}", "it cannot be read");
            }
        }

        return true;
    });

    private static PartitionName NameOf(TopicPartition id) => new(id.Topic, id.Partition);

    private static Problem SetAside(int node, string directory, TopicPartition partition, string text)
    {
        Problem problem = ProblemKind.RecordsSetAside.Of(
            text,
            "Read the segments with `barnabas dump-log --print-data-log --files FILE`, and produce again the records that "
            + "you need. For group offsets, see docs/operate/salvage.md. Then delete that directory, or move it out of log.dirs.");
        return problem with { Nodes = [node], Partitions = [NameOf(partition)], Details = [$"Broker {node} keeps them in {directory}"] };
    }

    private void CheckReplicas(Inspection inspection)
    {
        if (unhealthy.Damaged().Select(static replica => NameOf(replica.Id)).ToArray() is [_, ..] damaged)
        {
            Problem problem = ProblemKind.ReplicaDamaged.Of(
                $"Broker {inspection.NodeId} has replicas with damaged or lost records.",
                "Start the other replicas, from which the broker repairs its own. `barnabas why topic TOPIC` shows the progress. "
                + "If the damaged replica is a follower that is in sync, restart its broker.");
            inspection.Report(problem with { Nodes = [inspection.NodeId], Partitions = damaged });
        }
    }

    private void CheckDisk(Inspection inspection, string path, LogDirectory? directory)
    {
        int node = inspection.NodeId;
        IEnumerable<PartitionLog> logs = directory is null ? [] : storage.Logs.LogsIn(directory);
        var partitions = logs.Select(static log => NameOf(log.TopicPartition));
        if (directory is { IsOnline: false })
        {
            inspection.Report(DiskProblems.Failed(node, path) with { Partitions = [.. partitions] });
            return;
        }

        if (storage.Context.Watch.Of(path).IsStalled)
        {
            inspection.Skip($"the disk of {path}", "it does not respond");
            return;
        }

        var (total, free) = Disk.SpaceOrPlenty(path);
        if (directory is { Room.IsFull: true } || logs.Any(log => storage.Withdrawn.Unwritable.Contains(log.TopicPartition)))
        {
            string text = $"The disk of {path} on node {node} is full, so its replicas take no writes.";
            inspection.Report(ProblemKind.DiskFull.Of(text, DiskProblems.MakeRoom) with { Nodes = [node], Partitions = [.. partitions] });
        }
        else if (DiskProblems.NearlyFull(node, path, total, free, logs.Sum(static log => log.Size)) is { } problem)
        {
            inspection.Report(problem);
        }

        List<(string Path, long Bytes, bool Expires)> strays = [];
        foreach (var (stray, partition) in StrayDirectories.In(Disk, path))
        {
            try
            {
                string[] files = Disk.Files(stray);
                CheckStray(inspection, stray, partition, files);
                strays.Add((stray, files.Sum(name => Disk.FileLength(Path.Combine(stray, name))), files.Contains(Salvage.ExpiryMarker)));
            }
            catch (IOException gone) when (gone is FileNotFoundException or DirectoryNotFoundException)
            {
                // The broker or the operator is changing this stray, and the next check will see the result.
            }
        }

        if (DiskProblems.LargeStrays(node, path, total, free, strays) is { } large)
        {
            inspection.Report(large);
        }

        CheckUnverified(inspection, path);
        CheckJournal(inspection, path);
        foreach (var kept in storage.Logs.Moving.Kept.In(path).Where(kept => MayBeLacking(kept, node) && Disk.DirectoryExists(kept.DirectoryPath)))
        {
            inspection.Report(SetAside(node, kept.DirectoryPath, kept.Partition, RecordsOfMove));
        }
    }

    /// <summary>A replica that is not in sync may still be copying the records. One that has moved away can no longer compare them.</summary>
    private bool MayBeLacking(KeptOriginal kept, int node) =>
        kept.Last is not null
        && metadata().Topics.Find(kept.Partition.Topic) is { } topic
        && !DirectoryNames.IsAnotherTopic(kept.TopicId, topic.Id)
        && topic.Partition(kept.Partition.Partition) is { } state
        && (!state.Replicas.Contains(node)
            || (state.Isr.Contains(node) && storage.Logs.Get(kept.Partition) is not null && storage.Logs.Moving.Kept.IsNeeded(kept)));

    /// <summary>A partition that has moved away has taken the doubt along.</summary>
    private void CheckUnverified(Inspection inspection, string directory)
    {
        TopicsImage topics = metadata().Topics;
        PartitionName[] partitions =
            [.. UnverifiedLogs.In(Disk, directory).Where(one => topics.Find(one.TopicId) is not null).Select(static one => NameOf(one.Id))];
        if (partitions is [])
        {
            return;
        }

        Problem problem = ProblemKind.LogsUnverified.Of(
            $"Broker {inspection.NodeId} has used logs that may be outdated, because the metadata had them in a log directory that was missing.",
            "If you have moved the current logs yourself, delete the list of these logs. Otherwise keep every stray, and follow the "
            + "steps under logs-unverified in docs/reference/problems.md.");
        string list = $"The list is in {UnverifiedLogs.PathIn(directory)}";
        inspection.Report(problem with { Nodes = [inspection.NodeId], Partitions = partitions, Details = [list] });
    }

    private void CheckJournal(Inspection inspection, string directory)
    {
        if (JournalRemains.Kept(Disk, directory) is not [_, ..] files)
        {
            return;
        }

        Problem problem = ProblemKind.JournalNotApplied.Of(
            $"Broker {inspection.NodeId} could not write all records of its journal into their segments. "
            + "Partitions without another replica may lack acknowledged records.",
            "On that node, list the missing records with `barnabas storage read-journal --files FILE`, and send them "
            + "again as journal-not-applied in docs/reference/problems.md says. "
            + "Then delete the file, or move it out of log.dirs. The node needs no restart.");
        string[] details = [.. files.Take(Problem.MaxDetails).Select(static file => $"The broker keeps {file}")];
        inspection.Report(problem with { Nodes = [inspection.NodeId], Details = details });
    }

    private void CheckStray(Inspection inspection, string stray, TopicPartition partition, string[] files)
    {
        foreach (string marker in files.Where(static name => name is Salvage.CommittedMarker or Salvage.UncleanMarker))
        {
            string text = marker == Salvage.CommittedMarker ? CommittedRecords : DoubtfulRecords;
            Problem problem = SetAside(inspection.NodeId, stray, partition, text);
            inspection.Report(problem with { SinceMs = Disk.LastModified(Path.Combine(stray, marker)) });
        }
    }
}
