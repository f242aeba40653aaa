using Barnabas.Broker.Configuration;
using Barnabas.Raft.Consensus;
using Barnabas.Raft.Quorum;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Management;

namespace Barnabas.Broker.LogDirs;

/// <summary>
/// The operator's statement, by <c>storage format --replace</c>, that the missing log directories are gone for good. Create it before
/// the quorum starts, because a controller deletes the mark beside its metadata log. For the metadata loop.
/// </summary>
internal sealed class ReplacedDisks
{
    private readonly LogManager _logs;
    private readonly IDisk _disk;
    private readonly LogDirectory[] _ownMarks;

    public ReplacedDisks(BrokerConfiguration configuration, LogManager logs, IDisk disk)
    {
        _logs = logs;
        _disk = disk;
        LogDirectory[] marked = [.. logs.Directories.Where(directory =>
            directory.IsOnline && disk.FileExists(Path.Combine(directory.DirectoryPath, ReplacementMark.FileName)))];

        // An empty directory without the mark may be the mount point of a disk that still has the logs.
        LogDirectory[] empty = [.. logs.Directories.Where(static directory => directory.LogCount == 0)];
        AreConfirmed = empty.Length > 0 && !empty.Except(marked).Any();

        string? ofQuorum = configuration.IsController ? LogDirectory.FullPath(configuration.MetadataLogDir) : null;
        _ownMarks = Array.FindAll(marked, directory => directory.DirectoryPath != ofQuorum);
    }

    public bool AreConfirmed { get; private set; }

    /// <summary>Called when the first metadata has been applied. The statement does not cover a disk that is lost later.</summary>
    public void Forget()
    {
        AreConfirmed = false;
        foreach (LogDirectory directory in _ownMarks)
        {
            _logs.Guarded(directory, () => ReplacementMark.Save(_disk, directory.DirectoryPath, Replacement.None));
        }
    }
}
