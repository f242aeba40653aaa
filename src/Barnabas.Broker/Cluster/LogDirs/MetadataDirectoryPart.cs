using Barnabas.Broker.Configuration;
using Barnabas.Broker.Lifecycle;
using Barnabas.Broker.Parts;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Disk;

namespace Barnabas.Broker.LogDirs;

/// <summary>Locks a <c>metadata.log.dir</c> that is not one of <c>log.dirs</c>, so that no other process writes to the metadata log while the node runs.</summary>
internal sealed class MetadataDirectoryPart : NodePart
{
    private readonly IDisposable? _lock;

    /// <exception cref="BrokerStartException">Another process uses the directory.</exception>
    public MetadataDirectoryPart(BrokerConfiguration configuration, StoragePart storage)
    {
        string path = LogDirectory.FullPath(configuration.MetadataLogDir);
        if (storage.Logs.Directories.Any(directory => directory.DirectoryPath == path))
        {
            return;
        }

        // A symbolic link may lead to a log directory, which this process has locked already.
        IDisk disk = storage.Context.Disk;
        if (MetaProperties.Read(disk, path)?.DirectoryId is not { } id || storage.Logs.Directories.All(directory => directory.Meta?.DirectoryId != id))
        {
            _lock = disk.TryLock(Path.Combine(path, ".lock"))
                ?? throw new BrokerStartException($"Another process uses the metadata directory {path}. Stop it, or change metadata.log.dir.");
        }
    }

    public override ValueTask DisposeAsync()
    {
        _lock?.Dispose();
        return ValueTask.CompletedTask;
    }
}
