using System.Collections.Immutable;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Disk;

namespace Barnabas.Storage.Management.Moving;

/// <summary>
/// The completed moves that the metadata does not show yet. Each has a file in the directory that the log has left, <c>topic-partition.id-moved</c>,
/// with the id of the target directory. Without it, a broker that starts without the target would create an empty log where the metadata expects one.
/// Thread-safe.
/// </summary>
internal sealed class UnreportedMoves(LogManager manager, IDisk disk)
{
    private const string Ending = "-moved";

    private readonly Lock _lock = new();
    private volatile ImmutableList<Move> _moves = [];

    public IEnumerable<TopicPartition> Partitions => _moves.Select(static move => move.Partition).Distinct();

    /// <summary>Call it when the logs are loaded. A log that is still there, and nowhere else, has not moved, whatever a file says.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    public void Load(LogDirectory directory)
    {
        foreach (string name in disk.Files(directory.DirectoryPath))
        {
            if (PartitionDirectoryName.TryParse(name, Ending, out TopicPartition partition)
                && Guid.TryParseExact(name[(name.LastIndexOf('.') + 1)..^Ending.Length], "N", out Guid target))
            {
                lock (_lock)
                {
                    _moves = _moves.Add(new(partition, directory, target));
                }

                if (manager.Get(partition) is { } log && manager.DirectoryOf(log) == directory
                    && !manager.Namesakes.All.Exists(other => other.TopicPartition == partition))
                {
                    OnPresent(partition, directory);
                }
            }
        }
    }

    /// <summary>The id of the directory that a log was last moved to; null if no move of it is unreported.</summary>
    public Guid? TargetOf(TopicPartition partition) => _moves is { IsEmpty: false } moves ? LastTarget(moves, partition) : null;

    /// <summary>Call it before the log leaves its directory.</summary>
    /// <exception cref="IOException">The disk failed or is full.</exception>
    public void Add(TopicPartition partition, LogDirectory source, LogDirectory target) =>
        Add(partition, source, target, path => source.Room.WithReserve(() => disk.Open(path, create: true).Dispose()));

    /// <summary>
    /// Call it when the log has left for good. If the disk had no room for the file, this renames the file with the old
    /// log's topic id. If that log is ever put back, it gets its id from the metadata.
    /// </summary>
    /// <exception cref="IOException">The disk failed.</exception>
    public void AddIfMissing(TopicPartition partition, LogDirectory source, LogDirectory target, string oldLog)
    {
        string spare = Path.Combine(oldLog, PartitionMetadataFile.FileName);
        if (!HasLeft(_moves, partition, source.Meta?.DirectoryId) && disk.FileExists(spare))
        {
            Add(partition, source, target, path => disk.MoveFile(spare, path));
        }
    }

    /// <summary>Call it when a log is in a directory that it may have left earlier, or that it has failed to leave.</summary>
    public void OnPresent(TopicPartition partition, LogDirectory directory) => Remove(partition, move => move.Source == directory);

    /// <summary>Forgets the moves of a log, unless the metadata still names a directory that it has left.</summary>
    public void OnAssigned(TopicPartition partition, Guid directoryId)
    {
        if (!_moves.IsEmpty && !HasLeft(_moves, partition, directoryId))
        {
            Forget(partition);
        }
    }

    public void Forget(TopicPartition partition) => Remove(partition, static _ => true);

    private static Guid? LastTarget(ImmutableList<Move> moves, TopicPartition partition) =>
        moves.Find(move => move.Partition == partition && !HasLeft(moves, partition, move.Target))?.Target;

    private static bool HasLeft(ImmutableList<Move> moves, TopicPartition partition, Guid? directoryId) =>
        moves.Exists(move => move.Partition == partition && move.Source.Meta?.DirectoryId == directoryId);

    private void Add(TopicPartition partition, LogDirectory source, LogDirectory target, Action<string> create)
    {
        if (target.Meta?.DirectoryId is not { } id)
        {
            return;
        }

        var move = new Move(partition, source, id);
        Remove(partition, other => other.Source == source);
        lock (_lock)
        {
            create(move.FilePath);
            _moves = _moves.Add(move);
        }

        source.Syncer.SyncDirectory(source.DirectoryPath);
    }

    /// <summary>Runs on the metadata loop, so it leaves the sync to the next tick, or to the partition's next log or move.</summary>
    private void Remove(TopicPartition partition, Func<Move, bool> isMeant)
    {
        lock (_lock)
        {
            ImmutableList<Move> removed = _moves.FindAll(move => move.Partition == partition && isMeant(move));
            _moves = _moves.RemoveRange(removed);
            foreach (Move move in removed.Where(static move => move.Source.IsOnline))
            {
                manager.Guarded(move.Source, () => disk.DeleteFile(move.FilePath));
                manager.Removals.OnGone(move.Source, partition);
            }
        }
    }

    private sealed record Move(TopicPartition Partition, LogDirectory Source, Guid Target)
    {
        public string FilePath => Path.Combine(Source.DirectoryPath, PartitionDirectoryName.Of(Partition, Target, Ending));
    }
}
