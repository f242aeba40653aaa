using Barnabas.Broker.Background;
using Barnabas.Storage.Tiering.Stores;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Backups;

/// <summary>The <see cref="PointList"/> in the store, as the leader of the rounds reads and replaces it. Owned by one task.</summary>
internal sealed partial class StoredList(NodeTasks tasks, ILogger logger)
{
    /// <summary>What this broker last read or wrote, and the leader epoch in which it last read.</summary>
    private (PointList List, byte[] Bytes, (Guid Backup, int Epoch) Term)? _known;
    private string? _version;

    internal enum Finding
    {
        Unchanged,

        /// <summary>This broker has not seen it before.</summary>
        Replaced,

        /// <summary>It was missing, and other objects may be too.</summary>
        PutBack,
    }

    /// <summary>Creates the list if there is none, because only a list's own objects are ever swept.</summary>
    /// <exception cref="ObjectStoreException">The store failed, or the list is damaged.</exception>
    public async Task<(PointList List, Finding Finding)> ReadAsync(BackupStore backup, int leaderEpoch, Func<PointList> create)
    {
        StoredObject? found = await backup.GetAsync(PointList.Name, tasks.Stopping).ConfigureAwait(false);
        StoredObject stored = found ?? await CreateAsync(backup, leaderEpoch, create).ConfigureAwait(false);
        await tasks.Threads.Yield().ConfigureAwait(false);
        _version = stored.Version;
        if (_known is var (list, bytes, _) && stored.Content.Span.SequenceEqual(bytes))
        {
            _known = (list, bytes, (backup.Id, leaderEpoch));
            return (list, found is null ? Finding.PutBack : Finding.Unchanged);
        }

        _known = null;
        PointList parsed = backup.Parse(PointList.Name, stored, BackupJson.Default.PointList);
        _known = (parsed, stored.Content.ToArray(), (backup.Id, leaderEpoch));
        return (parsed, Finding.Replaced);
    }

    /// <summary>Returns false if the store no longer has the version that was last read.</summary>
    public async Task<bool> TryReplaceAsync(BackupStore backup, PointList list)
    {
        byte[] bytes = backup.Encode(PointList.Name, list, BackupJson.Default.PointList, mayCompress: true);
        if (!await backup.Store.TryPutAsync(backup.KeyOf(PointList.Name), bytes, _version, tasks.Stopping).ConfigureAwait(false))
        {
            return false;
        }

        _known = (list, bytes, _known!.Value.Term);
        return true;
    }

    /// <summary>A list from an earlier epoch is not put back: its sweep would delete what other leaders have saved since.</summary>
    private async Task<StoredObject> CreateAsync(BackupStore backup, int leaderEpoch, Func<PointList> create)
    {
        string key = backup.KeyOf(PointList.Name);
        bool isLost = await backup.HasRecordsAsync(tasks.Stopping).ConfigureAwait(false);
        await tasks.Threads.Yield().ConfigureAwait(false);
        if (isLost && _known is var (_, bytes, term) && term == (backup.Id, leaderEpoch))
        {
            await backup.Store.TryPutAsync(key, bytes, expectedVersion: null, tasks.Stopping).ConfigureAwait(false);
            LogPutBack(key);
        }
        else
        {
            PointList list = create();
            list = list with { ReplacedLostAtMs = isLost ? list.Latest.TakenAtMs : null };
            await backup.GetOrCreateAsync(PointList.Name, list, BackupJson.Default.PointList, tasks.Stopping).ConfigureAwait(false);
            if (isLost)
            {
                LogLost(key, backup.KeyOf(PackStore.Root), PackStore.FolderOf(list.Series));
            }
        }

        return await backup.GetAsync(PointList.Name, tasks.Stopping).ConfigureAwait(false)
            ?? throw backup.Unreadable(PointList.Name, "The object keeps disappearing. Check that no lifecycle rule deletes objects.");
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "{Key} was missing from the remote store, and has been written again. Check that no lifecycle rule deletes objects")]
    private partial void LogPutBack(string key);

    [LoggerMessage(
        Level = LogLevel.Error,
        Message = "{Key} is missing from the remote store, so all topics are saved again from the beginning. "
            + "To get back earlier restore points and deleted topics, "
            + "restore the last version of that object. Otherwise delete the folders in {Root} other than {Folder}. "
            + "Check that no lifecycle rule deletes objects")]
    private partial void LogLost(string key, string root, string folder);
}
