using Barnabas.Storage.Disk;

namespace Barnabas.Storage.Segments;

/// <summary>Files that were renamed to <c>.deleted</c> and are deleted after <c>file.delete.delay.ms</c>. Thread-safe.</summary>
internal sealed class DeferredDeletions(IDisk disk, Action onAdded)
{
    private readonly Queue<(long Due, LogSegment? Segment, string? File)> _waiting = [];

    /// <summary>Held while files are deleted. A rename of the directory takes it, because a deletion would miss its file.</summary>
    public Lock Running { get; } = new();

    public bool IsEmpty
    {
        get
        {
            lock (_waiting)
            {
                return _waiting.Count == 0;
            }
        }
    }

    public void Add(LogSegment segment, long due) => Add(due, segment, null);

    public void Add(string file, long due) => Add(due, null, file);

    /// <summary>Deletes the files that are due, in the order in which they were added, even if the delay has been changed in the meantime.</summary>
    public void Run(long uptime)
    {
        // During a move, they stay due.
        if (Running.TryEnter())
        {
            try
            {
                DeleteDue(uptime);
            }
            finally
            {
                Running.Exit();
            }
        }
    }

    private void DeleteDue(long uptime)
    {
        while (true)
        {
            LogSegment? segment;
            string? file;
            lock (_waiting)
            {
                if (_waiting.Count == 0 || _waiting.Peek().Due > uptime)
                {
                    return;
                }

                (_, segment, file) = _waiting.Dequeue();
            }

            try
            {
                segment?.Delete();
                if (file is not null)
                {
                    disk.DeleteFile(file);
                }
            }
            catch (FileInUseException)
            {
                // Try again with the next call, after the other files.
                lock (_waiting)
                {
                    _waiting.Enqueue((uptime, segment, file));
                }

                return;
            }
        }
    }

    /// <summary>Closes the handles that nobody uses at the moment.</summary>
    public void CloseUnused()
    {
        lock (_waiting)
        {
            foreach ((_, LogSegment? segment, _) in _waiting)
            {
                segment?.CloseUnused();
            }
        }
    }

    /// <summary>Closes the files but leaves them for the next start to delete, because the log is closing.</summary>
    public void Close()
    {
        lock (_waiting)
        {
            while (_waiting.TryDequeue(out (long Due, LogSegment? Segment, string? File) next))
            {
                next.Segment?.Close();
            }
        }
    }

    public void RelocateTo(string directory)
    {
        lock (_waiting)
        {
            for (int i = _waiting.Count; i > 0; i--)
            {
                (long due, LogSegment? segment, string? file) = _waiting.Dequeue();
                segment?.RelocateTo(directory);
                _waiting.Enqueue((due, segment, file is null ? null : Path.Combine(directory, Path.GetFileName(file))));
            }
        }
    }

    private void Add(long due, LogSegment? segment, string? file)
    {
        lock (_waiting)
        {
            _waiting.Enqueue((due, segment, file));
        }

        onAdded();
    }
}
