using Barnabas.Storage.Disk;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Loading;

/// <summary>
/// Cleans up what an interrupted deletion or compaction left in a partition directory. Deletes <c>.deleted</c> files, except notes, and
/// <c>.cleaned</c> files. A <c>.swap</c> segment is complete, so it replaces the segments that it was compacted from. A stray that was
/// renamed back loses its expiry. Stateless.
/// </summary>
internal static class Leftovers
{
    private const string Temporary = ".tmp";

    /// <param name="files">Opens the segments.</param>
    /// <param name="directory">Path of the partition directory.</param>
    /// <param name="names">The names of all files in the directory.</param>
    /// <returns>Whether files were deleted or renamed.</returns>
    public static bool CleanUp(OpenFiles files, string directory, string[] names)
    {
        IDisk disk = files.Disk;
        bool changed = false;
        long firstCleaned = long.MaxValue;
        var swaps = new List<string>();
        foreach (string name in names)
        {
            if (name.EndsWith(LogFileNames.Cleaned, StringComparison.Ordinal) && LogFileNames.TryParseOffset(name, out long offset))
            {
                firstCleaned = Math.Min(firstCleaned, offset);
            }
        }

        // The .swap files come first: those of an unfinished split must be gone before the .cleaned file that gives them away.
        foreach (string name in names.Where(IsNoNote).OrderBy(static name => !name.EndsWith(LogFileNames.Swap, StringComparison.Ordinal)))
        {
            bool snapshotOfMetadata = name.EndsWith(".checkpoint" + LogFileNames.Deleted, StringComparison.Ordinal);
            if ((name.EndsWith(LogFileNames.Deleted, StringComparison.Ordinal) && !snapshotOfMetadata)
                || name.EndsWith(LogFileNames.Cleaned, StringComparison.Ordinal)
                || name == Salvage.ExpiryMarker
                || (name.EndsWith(Temporary, StringComparison.Ordinal) && !name.EndsWith(".checkpoint" + Temporary, StringComparison.Ordinal)))
            {
                disk.DeleteFile(Path.Combine(directory, name));
                changed = true;
            }
            else if (name.EndsWith(LogFileNames.Swap, StringComparison.Ordinal) && LogFileNames.TryParseOffset(name, out long offset))
            {
                // Compaction may split a segment into several .cleaned ones, which are renamed to .swap from the last to the first. If one is still .cleaned,
                // the split was not finished, and the .swap files after it must be deleted too.
                changed = true;
                if (offset >= firstCleaned)
                {
                    disk.DeleteFile(Path.Combine(directory, name));
                }
                else
                {
                    swaps.Add(name);
                }
            }
        }

        if (swaps.Count > 0)
        {
            Swap(files, directory, swaps);
        }

        return changed;
    }

    private static bool IsNoNote(string name) => LogNote.Parse(name) is null;

    private static void Swap(OpenFiles files, string directory, List<string> swaps)
    {
        IDisk disk = files.Disk;
        long first = long.MaxValue;
        long next = long.MinValue;
        foreach (string name in swaps)
        {
            if (LogFileNames.TryParse(name, LogFileNames.Log + LogFileNames.Swap, out long offset))
            {
                var segment = new LogSegment(files, directory, offset, created: 0, rollJitterMs: 0, LogFileNames.Swap);
                first = Math.Min(first, offset);
                segment.TryReadNextOffset(out long end);
                next = Math.Max(next, end);
                segment.Close();
            }
        }

        foreach (string name in disk.Files(directory).Where(IsNoNote))
        {
            if (!name.EndsWith(LogFileNames.Swap, StringComparison.Ordinal)
                && LogFileNames.TryParseOffset(name, out long offset)
                && offset >= first && offset < next)
            {
                disk.DeleteFile(Path.Combine(directory, name));
            }
        }

        // In the order of their offsets, so that after a crash the remaining ones do not cover a segment that has its final name.
        foreach (string name in swaps.Order(StringComparer.Ordinal))
        {
            string path = Path.Combine(directory, name);
            if (disk.FileExists(path))
            {
                disk.MoveFile(path, path[..^LogFileNames.Swap.Length]);
            }
        }
    }
}
