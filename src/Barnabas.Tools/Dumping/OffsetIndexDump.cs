namespace Barnabas.Tools.Dumping;

/// <summary>Compares an offset index with its segment. Owned by one run.</summary>
internal sealed class OffsetIndexDump(Dump dump, DumpOptions options)
{
    public void Run(string path)
    {
        var index = new IndexFile(path, IndexFile.OffsetEntrySize);
        if (index.Count == 0)
        {
            dump.WriteLine($"{path} is empty.");
            return;
        }

        if (options.SanityOnly)
        {
            Check(index);
            return;
        }

        using var segment = new SegmentFile(index.Sibling(".log"));
        for (int i = 0; i < index.Count; i++)
        {
            var (offset, position) = index.OffsetEntry(i);
            if (offset == index.BaseOffset && i > 0)
            {
                // The rest is zeros: space that the broker preallocated.
                return;
            }

            Verify(index, segment, offset, position);
            if (!options.VerifyOnly)
            {
                dump.Add("offset index entry", [new("offset", offset), new("position", position)]);
            }
        }
    }

    private void Verify(IndexFile index, SegmentFile segment, long offset, int position)
    {
        segment.MoveTo(position);
        bool isBatch = segment.MoveNext(Math.Min(segment.Length, (long)position + options.MaxMessageSize));
        long found = isBatch ? segment.LastOffset : -1;
        if (found != offset)
        {
            dump.ReportProblem($"Mismatches in :{Path.GetFullPath(index.Path)}", $"Index offset: {offset}, log offset: {found}");
        }
    }

    private void Check(IndexFile index)
    {
        string? error = index.LengthError
            ?? (index.OffsetEntry(index.Count - 1).Offset < index.BaseOffset ? $"Corrupt index found, index file ({index.Path}) has a last offset less than the base offset {index.BaseOffset}." : null);
        if (error is null)
        {
            dump.WriteLine($"{index.Path} passed sanity check.");
            return;
        }

        dump.ReportProblem("Index sanity check failed:", error);
    }
}
