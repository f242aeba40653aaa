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

    /// <summary>Call it before the logs are loaded. Without its id, a log that has not left would pass for a later topic of its name.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    public void ReturnTopicIds(LogDirectory directory)
    {
        foreach (Move move in FilesIn(directory))
        {
            ReturnTopicId(move);
        }
    }

    /// <summary>Call it when the logs are loaded. A log that is still there, and nowhere else, has not moved, whatever a file says.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    public void Load(LogDirectory directory)
    {
        foreach (Move move in FilesIn(directory))
        {
            lock (_lock)
            {
                _moves = _moves.Add(move);
            }

            if (manager.Get(move.Partition) is { } log && manager.DirectoryOf(log) == directory
                && !manager.Namesakes.All.Exists(other => other.TopicPartition == move.Partition))
            {
                OnPresent(move.Partition, directory);
            }
        }
    }

    /// <summary>The id of the directory that a log was last moved to; null if no move of it is unreported.</summary>
    public Guid? TargetOf(TopicPartition partition) => _moves is { IsEmpty: false } moves ? LastTarget(moves, partition) : null;

    /// <summary>
    /// Call it before the log leaves its directory. A full disk does not stop the move, which may be the operator's way to
    /// free it: the file is then made by renaming the log's <c>partition.metadata</c>.
    /// </summary>
    /// <exception cref="IOException">The disk failed, or it is full and the log has no such file yet.</exception>
    public void Add(TopicPartition partition, LogDirectory source, LogDirectory target)
    {
        if (target.Meta?.DirectoryId is not { } id)
        {
            return;
        }

        var move = new Move(partition, source, id);
        Remove(partition, other => other.Source == source);
        lock (_lock)
        {
            try
            {
                source.Room.WithReserve(() => disk.Open(move.FilePath, create: true).Dispose());
            }
            catch (IOException full) when (full.IsDiskFull() && disk.FileExists(move.TopicIdPath))
            {
                disk.MoveFile(move.TopicIdPath, move.FilePath);
            }

            _moves = _moves.Add(move);
        }

        source.Syncer.SyncDirectory(source.DirectoryPath);
    }

    /// <summary>Call it when a log has failed to leave its directory, and has its name again.</summary>
    public void Undo(TopicPartition partition, LogDirectory source)
    {
        lock (_lock)
        {
            try
            {
                _moves.FindAll(move => move.Partition == partition && move.Source == source && source.IsOnline).ForEach(ReturnTopicId);
            }
            catch (IOException failure)
            {
                // Even if the failure is transient: the next start returns the topic id, but only while the file exists.
                manager.OnFailure(source.DirectoryPath, failure);
            }
        }

        OnPresent(partition, source);
    }

    /// <summary>Call it when a log is in a directory that it may have left earlier.</summary>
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

    private IEnumerable<Move> FilesIn(LogDirectory directory)
    {
        foreach (string name in disk.Files(directory.DirectoryPath))
        {
            if (PartitionDirectoryName.TryParse(name, Ending, out TopicPartition partition)
                && Guid.TryParseExact(name[(name.LastIndexOf('.') + 1)..^Ending.Length], "N", out Guid target))
            {
                yield return new(partition, directory, target);
            }
        }
    }

    /// <summary>Only a file that was made from <c>partition.metadata</c> has content.</summary>
    private void ReturnTopicId(Move move)
    {
        if (disk.DirectoryExists(move.LogPath) && !disk.FileExists(move.TopicIdPath)
            && disk.FileExists(move.FilePath) && disk.FileLength(move.FilePath) > 0)
        {
            disk.MoveFile(move.FilePath, move.TopicIdPath);
        }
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

        public string LogPath => Path.Combine(Source.DirectoryPath, Partition.ToString());

        public string TopicIdPath => Path.Combine(LogPath, PartitionMetadataFile.FileName);
    }
}
