namespace Barnabas.Storage.Management;

/// <summary>Partition directories that were renamed for deletion, and are deleted after <c>file.delete.delay.ms</c>. Thread-safe.</summary>
internal sealed class DeletedLogs
{
    private readonly Lock _lock = new();
    private readonly List<Deletion> _waiting = [];

    /// <param name="path">The directory.</param>
    /// <param name="due">When to delete it, as <see cref="StorageContext.Uptime"/>.</param>
    /// <param name="log">Its log, if that may still be read until then.</param>
    public void Add(string path, long due, PartitionLog? log = null)
    {
        lock (_lock)
        {
            _waiting.Add(new(due, path, log));
        }
    }

    /// <summary>Returns the directories that are due. The caller closes their logs.</summary>
    public Deletion[] TakeDue(long uptime)
    {
        lock (_lock)
        {
            Deletion[] due = [.. _waiting.Where(deletion => deletion.Due <= uptime)];
            _waiting.RemoveAll(deletion => deletion.Due <= uptime);
            return due;
        }
    }

    /// <summary>Closes the logs that can still be read. Their directories are deleted after the next start.</summary>
    public void Close()
    {
        lock (_lock)
        {
            _waiting.ForEach(static deletion => deletion.Log?.CloseHandles());
        }
    }

    public readonly record struct Deletion(long Due, string Path, PartitionLog? Log);
}
