using System.Collections.Immutable;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Records;

namespace Barnabas.Storage.Management.Moving;

/// <summary>
/// The completed moves that the metadata does not show yet. Each has a file in the directory that the log has left, <c>topic-partition.id-moved</c>,
/// with the id of the target directory. Without it, a broker that starts without the target would create an empty log where the metadata expects one.
/// If the disk has no room for the file, the name of the old log stands in for it: see <see cref="MoveNames"/>. Thread-safe.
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
                Remember(new(partition, directory, target));
                if (manager.Get(partition) is { } log && manager.DirectoryOf(log) == directory && !manager.Namesakes.Has(partition))
                {
                    OnPresent(partition, directory);
                }
            }
        }

        foreach (string name in disk.Directories(directory.DirectoryPath))
        {
            // Unlike a file, such a name outlasts the report, so a log that is here, or a second log anywhere, may be the later one.
            if (MoveNames.Parse(name, PartitionDirectoryName.Deleted) is var (partition, target)
                && !disk.DirectoryExists(Path.Combine(directory.DirectoryPath, partition.ToString()))
                && !manager.Namesakes.Has(partition))
            {
                Remember(new(partition, directory, target) { OldLog = Path.Combine(directory.DirectoryPath, name) });
            }
        }
    }

    /// <summary>The id of the directory that a log was last moved to; null if no move of it is unreported.</summary>
    public Guid? TargetOf(TopicPartition partition) => _moves is { IsEmpty: false } moves ? LastTarget(moves, partition) : null;

    /// <summary>Call it before the log leaves its directory. Returns false if the disk cannot take the file now.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    public bool TryAdd(TopicPartition partition, LogDirectory source, Guid target)
    {
        OnPresent(partition, source);
        var move = new Move(partition, source, target);
        lock (_lock)
        {
            if (!TryCreateFile(move))
            {
                return false;
            }

            _moves = _moves.Add(move);
        }

        source.Syncer.SyncDirectory(source.DirectoryPath);
        return true;
    }

    /// <summary>Call it instead if there is no room, with the path that the log is about to get.</summary>
    public void AddNamed(TopicPartition partition, LogDirectory source, Guid target, string oldLog) =>
        Remember(new(partition, source, target) { OldLog = oldLog });

    /// <summary>
    /// Call it before a <c>-delete</c> directory is deleted. Returns false while its name has to stay, because there is still
    /// no room for the file. Its content can go at any time.
    /// </summary>
    /// <exception cref="IOException">The disk failed.</exception>
    public bool TryRelease(string oldLog)
    {
        Move? move;
        lock (_lock)
        {
            move = _moves.Find(other => other.OldLog == oldLog);
            if (move is null)
            {
                return true;
            }

            if (!TryCreateFile(move))
            {
                return false;
            }

            _moves = _moves.Replace(move, move with { OldLog = null });
        }

        move.Source.Syncer.SyncDirectory(move.Source.DirectoryPath);
        return true;
    }

    /// <summary>Call it when a log is in a directory that it may have left earlier, or that it has failed to leave.</summary>
    public void OnPresent(TopicPartition partition, LogDirectory directory) => Remove(partition, move => move.Source == directory);

    /// <summary>
    /// Call it if the target has failed after the copy's rename. The move is then remembered even when the metadata has it,
    /// so that the next start keeps the old log, which may be the last one.
    /// </summary>
    public void OnStranded(TopicPartition partition)
    {
        lock (_lock)
        {
            _moves = _moves.ConvertAll(move => move.Partition == partition ? move with { IsStranded = true } : move);
        }
    }

    public bool IsStranded(TopicPartition partition) => _moves is { IsEmpty: false } moves && HasStranded(moves, partition);

    /// <summary>Forgets the moves of a log, unless the metadata still names a directory that it has left.</summary>
    public void OnAssigned(TopicPartition partition, Guid directoryId)
    {
        if (!_moves.IsEmpty && !HasLeft(_moves, partition, directoryId) && !IsStranded(partition))
        {
            Forget(partition);
        }
    }

    public void Forget(TopicPartition partition) => Remove(partition, static _ => true);

    private static bool HasStranded(ImmutableList<Move> moves, TopicPartition partition) =>
        moves.Exists(move => move.Partition == partition && move.IsStranded);

    private static bool HasLeft(ImmutableList<Move> moves, TopicPartition partition, Guid directoryId) =>
        moves.Exists(move => move.Partition == partition && move.Source.Meta?.DirectoryId == directoryId);

    /// <summary>Old logs may name several targets. An empty log must not be created while one of them is missing.</summary>
    private Guid? LastTarget(ImmutableList<Move> moves, TopicPartition partition)
    {
        ImmutableList<Move> last = moves.FindAll(move => move.Partition == partition && !HasLeft(moves, partition, move.Target));
        return (last.Find(move => manager.FindOnline(move.Target) is null) ?? last.FirstOrDefault())?.Target;
    }

    private void Remember(Move move)
    {
        lock (_lock)
        {
            _moves = _moves.Add(move);
        }
    }

    private bool TryCreateFile(Move move)
    {
        try
        {
            move.Source.Room.WithReserve(() => disk.Open(move.FilePath, create: true).Dispose());
            return true;
        }
        catch (IOException failure) when (failure.IsTransient())
        {
            return false;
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
        /// <summary>The directory whose name records the move while there is no file.</summary>
        public string? OldLog { get; init; }

        public bool IsStranded { get; init; }

        public string FilePath => Path.Combine(Source.DirectoryPath, PartitionDirectoryName.Of(Partition, Target, Ending));
    }
}
