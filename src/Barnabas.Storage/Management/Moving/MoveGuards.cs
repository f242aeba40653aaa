using Barnabas.Protocol.Errors;
using Barnabas.Storage.Context;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Disk;

namespace Barnabas.Storage.Management.Moving;

/// <summary>
/// Keeps Apache Kafka from starting between the two renames of a move, where it would delete the original and begin the
/// partition empty. It refuses a log directory with a folder that is no partition, and prints the folder's name, so the
/// name says what to do. Thread-safe.
/// </summary>
internal sealed class MoveGuards(LogManager manager, StorageContext context)
{
    public const string Prefix = "unfinished_move_start_Barnabas_once_";

    /// <summary>Runs the renames of a move. If a disk fails meanwhile, the guard stays for the next start.</summary>
    /// <exception cref="IOException">The guard cannot be made now, as on a full disk. Nothing was renamed.</exception>
    public ErrorCode During(LogDirectory source, LogDirectory target, Func<ErrorCode> renames)
    {
        string path = Path.Combine(target.DirectoryPath, $"{Prefix}{context.NewId():N}");
        try
        {
            return TryCreate(target, path) ? renames() : ErrorCode.KafkaStorageError;
        }
        finally
        {
            if (source.IsOnline)
            {
                Remove(target, path);
            }
        }
    }

    /// <summary>Call it at the start, when the interrupted moves are finished.</summary>
    public void RemoveLeftovers(LogDirectory directory, string[] names)
    {
        // The original of a move may be on a disk that is offline.
        if (manager.Directories.All(static other => other.IsOnline))
        {
            foreach (string name in names.Where(static name => name.StartsWith(Prefix, StringComparison.Ordinal)))
            {
                Remove(directory, Path.Combine(directory.DirectoryPath, name));
            }
        }
    }

    private bool TryCreate(LogDirectory directory, string path)
    {
        try
        {
            context.Disk.CreateDirectory(path);
            directory.Syncer.SyncDirectory(directory.DirectoryPath);
            return true;
        }
        catch (IOException failure) when (!failure.IsTransient())
        {
            manager.OnFailure(directory.DirectoryPath, failure);
            return false;
        }
    }

    private void Remove(LogDirectory directory, string path) => manager.Guarded(directory, () =>
    {
        if (directory.IsOnline && context.Disk.DirectoryExists(path))
        {
            context.Disk.DeleteDirectory(path);
            directory.Syncer.OnNameChanged();
        }
    });
}
