using Barnabas.Storage.Context;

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

    /// <summary>Returns those in a log directory that are due. The caller closes their logs.</summary>
    public List<Deletion> TakeDue(string directory, long uptime)
    {
        lock (_lock)
        {
            List<Deletion> due = _waiting.FindAll(IsDue);
            _waiting.RemoveAll(IsDue);
            return due;
        }

        bool IsDue(Deletion deletion) => deletion.Due <= uptime && Path.GetDirectoryName(deletion.Path) == directory;
    }

    /// <summary>Closes the logs in a log directory that can still be read. They are deleted after the next start.</summary>
    public void Close(string directory) => TakeDue(directory, long.MaxValue).ForEach(static deletion => deletion.Log?.CloseHandles());

    public readonly record struct Deletion(long Due, string Path, PartitionLog? Log);
}
