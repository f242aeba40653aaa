using System.Collections.Concurrent;
using Barnabas.Storage;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Management;

namespace Barnabas.Broker.Replication;

/// <summary>
/// Tracks which log directories are full: from the first append that fails in one until it has room again. <see cref="OnRefused"/> is thread-safe; the rest
/// belongs to the storage loop.
/// </summary>
internal sealed class FullDisks(LogManager logs)
{
    private readonly ConcurrentDictionary<string, bool> _refusing = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, bool> _withoutReserve = new(StringComparer.Ordinal);
    private HashSet<string> _withoutRoom = [];

    public static string DirectoryOf(PartitionLog log) => Path.GetDirectoryName(log.DirectoryPath)!;

    /// <summary>Called when an append has failed.</summary>
    public void OnRefused(PartitionLog log)
    {
        _refusing.TryAdd(DirectoryOf(log), true);
        if (DirectorySpace.LendsReserveTo(log.TopicPartition))
        {
            _withoutReserve.TryAdd(DirectoryOf(log), true);
        }
    }

    /// <summary>Whether a log in a full directory still takes records.</summary>
    public bool HasReserveFor(PartitionLog log) =>
        DirectorySpace.LendsReserveTo(log.TopicPartition) && !_withoutReserve.ContainsKey(DirectoryOf(log));

    /// <summary>Returns the directories that had no room at the last call either. A shorter outage would end before another broker could take over.</summary>
    public HashSet<string> Check()
    {
        var before = _withoutRoom;
        _withoutRoom = [];
        foreach (var directory in logs.Directories)
        {
            string path = directory.DirectoryPath;
            if ((_refusing.TryRemove(path, out _) || before.Contains(path)) && directory.IsOnline)
            {
                logs.GuardedUnlessStalled(directory, () => _withoutRoom.UnionWith(directory.Room.HasLastingRoom() ? [] : [path]));
            }

            if (!_withoutRoom.Contains(path))
            {
                _withoutReserve.TryRemove(path, out _);
            }
        }

        before.IntersectWith(_withoutRoom);
        return before;
    }
}
