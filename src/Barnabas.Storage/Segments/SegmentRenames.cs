using Barnabas.Storage.Disk;

namespace Barnabas.Storage.Segments;

/// <summary>
/// Renames the files of segments as one step: if a file is in use, the earlier renames are undone in reverse order. So a crash finds only states that it could
/// also find during the renames themselves. For one step, on one thread.
/// </summary>
internal sealed class SegmentRenames
{
    /// <summary>The most segments that one step of retention or compaction removes, because appends wait for their renames.</summary>
    public const int MaxSegmentsInStep = 32;

    private readonly Stack<(SegmentFile File, string Path)> _done = new();

    /// <summary>Renames all files of a segment to end with <paramref name="to"/> instead of <paramref name="from"/>; both may be empty.</summary>
    /// <exception cref="FileInUseException">A file is in use, and all files of this step have their old names again.</exception>
    public void ChangeSuffix(LogSegment segment, string from, string to)
    {
        try
        {
            foreach (SegmentFile file in segment.Files)
            {
                string path = file.Path;
                if (to == LogFileNames.Deleted)
                {
                    file.MarkDeleted();
                }
                else
                {
                    file.MoveTo(path[..^from.Length] + to);
                }

                _done.Push((file, path));
            }
        }
        catch (FileInUseException)
        {
            Undo();
            throw;
        }
    }

    /// <summary>Renames one file. If that or a later part of the step fails, the caller has to <see cref="Undo"/> the step.</summary>
    public void Move(SegmentFile file, string to)
    {
        string path = file.Path;
        file.MoveTo(to);
        _done.Push((file, path));
    }

    public void Undo()
    {
        using InUseRetry.Scope scope = InUseRetry.Within(InUseRetry.MaxWait);
        while (_done.TryPop(out (SegmentFile File, string Path) rename))
        {
            try
            {
                rename.File.MoveTo(rename.Path);
            }
            catch (IOException failure) when (failure.IsTransient())
            {
                // Wrap the failure, so that the log goes offline: only the next start can sort the files out.
                throw new IOException($"{rename.File.Path} could not be renamed back: {failure.Message}", failure);
            }
        }
    }
}
